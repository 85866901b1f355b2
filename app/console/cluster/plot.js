// Lines over the last minutes. They glide: the newest piece comes in while the next one is awaited.

import {held} from '../parts/api.js';
import {$, make, setText} from '../parts/page.js';

export const PERIOD_MS = 2000;   // between two values
const SPAN_MS = 300000, GAP_MS = 15000;
const isCalm = matchMedia('(prefers-reduced-motion: reduce)');
const plots = [], marks = [];
let pointed = null;      // where the pointer is, from 0 to 1, in all of them

export const mark = (at, text) => marks.push([at, text]);

export class Plot {
  points = [];   // [time, value]
  top = 0;       // of the scale: on its way to the highest value

  constructor(name, format) {
    const value = make('b'), canvas = make('canvas', {role: 'img', 'aria-label': `${name}: not known yet`});
    Object.assign(this, {name, format, value, canvas});
    $('plots').append(make('figure', null, make('figcaption', null, name, value), canvas));
    canvas.onpointermove = event => { pointed = event.offsetX / canvas.clientWidth; };
    canvas.onpointerleave = () => { pointed = null; };
    plots.push(this);
  }

  add(at, value) {
    this.points.push([at, value]);
    while (this.points[0][0] < at - SPAN_MS - GAP_MS)
      this.points.shift();
    this.canvas.setAttribute('aria-label', `${this.name}: now ${this.format(value)}, at most ${this.format(this.highest())}`);
  }
  highest() {
    return Math.max(...this.points.map(([, value]) => value), 0);
  }

  draw(end, span) {
    const {canvas, points} = this, style = getComputedStyle(canvas), scale = devicePixelRatio;
    const width = canvas.clientWidth, height = canvas.clientHeight, highest = this.highest();
    this.top += (highest - this.top) * (isCalm.matches ? 1 : 0.2);
    const x = at => width - (end - at) / span * width;
    const y = value => height - 1 - (this.top && value / this.top) * (height - 18);
    canvas.width = width * scale;
    canvas.height = height * scale;
    const pen = canvas.getContext('2d');
    pen.scale(scale, scale);
    pen.font = `11px ${style.fontFamily}`;
    pen.fillStyle = style.outlineColor;
    pen.fillText(highest ? this.format(highest) : '', 0, 11);
    for (const [at, text] of marks) {
      pen.fillRect(x(at), 0, 1, height);
      pen.textAlign = width - x(at) < 80 ? 'end' : 'start';
      pen.fillText(this === plots[0] ? ` ${text} ` : '', x(at), 11);
    }
    if (pointed !== null)
      pen.fillRect(pointed * width, 0, 1, height);
    pen.fillStyle = style.borderColor;
    pen.fillRect(0, height - 1, width, 1);

    pen.strokeStyle = pen.fillStyle = style.color;
    pen.lineWidth = 1.5;
    pen.lineJoin = 'round';
    for (let i = 0, first = 0; i < points.length; i++) {
      if (i + 1 < points.length && points[i + 1][0] - points[i][0] < GAP_MS)
        continue;
      pen.beginPath();
      for (const [at, value] of points.slice(first, i + 1))
        pen.lineTo(x(at), y(value));
      pen.stroke();
      pen.lineTo(x(points[i][0]), height);
      pen.lineTo(x(points[first][0]), height);
      pen.globalAlpha = 0.1;
      pen.fill();
      pen.globalAlpha = 1;
      first = i + 1;
    }
    const wanted = pointed === null ? Date.now() : end - (1 - pointed) * span;
    const near = points.findLast(([at]) => at <= wanted);
    setText(this.value, wanted - near?.[0] < GAP_MS ? this.format(near[1]) : '–');
  }
}

// The note says which minutes are shown, or which moment is pointed at.
export function glide(note) {
  const end = Date.now() - PERIOD_MS - (isCalm.matches ? Date.now() % PERIOD_MS : 0);
  const first = Math.min(...plots.flatMap(({points}) => points.slice(0, 1).map(([at]) => at)), end);
  const span = Math.min(SPAN_MS, Math.max(60000, end - first));
  if (!held() && note.offsetParent) {
    plots.forEach(plot => plot.draw(end, span));
    setText(note, pointed === null ? `the last ${span < 90000 ? 'minute' : `${Math.round(span / 60000)} minutes`}`
      : `at ${new Date(end - (1 - pointed) * span).toLocaleTimeString('en-GB')}`);
  }
  setTimeout(glide, 60, note);
}
