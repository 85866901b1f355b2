// A proxy in front of the test's PostgreSQL, which breaks connections of any driver.

import {once} from 'node:events';
import {connect, createServer} from 'node:net';

export class Wire {
  #server = createServer({noDelay: true}, near => this.#relay(near));
  #sockets = new Set();
  /** @type {{pattern: RegExp, how: 'end' | 'resetAndDestroy'} | null} The next statement that is to break its connection. */
  plan = null;

  /** Returns the address. */
  async listen() {
    await once(this.#server.listen(0, '127.0.0.1').unref(), 'listening');
    return {host: '127.0.0.1', port: this.#server.address().port};
  }

  /** Closes all connections, and waits until the driver has closed its ends. */
  async cut() {
    await Promise.all([...this.#sockets].map(socket => new Promise(resolve => socket.end().on('close', resolve))));
  }

  /** @param {import('node:net').Socket} near */
  #relay(near) {
    const far = connect(`${process.env.PGHOST}/.s.PGSQL.5432`);
    this.#sockets.add(near);
    far.on('error', () => near.end()).pipe(near);
    near.on('error', () => {}).on('close', () => {
      this.#sockets.delete(near);
      far.destroy();
    });
    near.on('data', bytes => {
      if (this.plan?.pattern.test(bytes.toString())) {
        far.destroy();
        near[this.plan.how]();
        this.plan = null;
      } else {
        far.write(bytes);
      }
    });
  }
}
