// A SCIM server from npm, SCIMMY on Express: node scimmy.js PORT USERS
//
// SCIMMY brings the protocol and no store. This one is in memory, with an index for `userName eq`, and starts with the
// users of the other peers.

import express from 'express';
import SCIMMY from 'scimmy';
import SCIMMYRouters from 'scimmy-routers';

const [port, count] = process.argv.slice(2).map(Number);

function declare(type, key) {
  const byId = new Map(), byName = new Map();
  function store(id, data) {
    const name = data[key].toLowerCase(), resource = {...data, id};
    if ((byName.get(name)?.id ?? id) !== id)
      throw new SCIMMY.Types.Error(409, 'uniqueness', `${key} is taken`);
    byId.set(id, resource);
    byName.set(name, resource);
    return resource;
  }
  SCIMMY.Resources.declare(type)
    .ingress(({id}, data) => store(id ?? `${byId.size + 1}`, JSON.parse(JSON.stringify(data))))
    .egress(({id, filter}) => {
      const [operator, value] = filter?.[0]?.[key] ?? [];
      if (id)
        return byId.get(id);
      return operator === 'eq' ? [byName.get(value.toLowerCase())].filter(Boolean) : filter.match([...byId.values()]);
    });
  return store;
}

const storeUser = declare(SCIMMY.Resources.User.extend(SCIMMY.Schemas.EnterpriseUser, false), 'userName');
declare(SCIMMY.Resources.Group, 'displayName');
for (let id = 1; id <= count; id++) {
  const value = `u${`${id}`.padStart(8, '0')}@example.org`;
  storeUser(`${id}`, {userName: value, displayName: `User ${id}`, emails: [{value, type: 'work', primary: true}], active: true});
}
const server = express().use('/scim/v2', new SCIMMYRouters({type: 'bearer', handler: () => 'bench'})).listen(port, '127.0.0.1');
server.keepAliveTimeout = 0;
