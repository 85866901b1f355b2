// A user's display name and full name hide the given and the family name. The editor keeps them in step.

/** @typedef {{given: string, family: string}} Parts */

/** Returns where a part stands in a name as whole words, in order. @param {string} name @param {string} part */
function placesOf(name, part) {
  const isLetter = (letter = '') => /[\p{L}\p{M}]/u.test(letter),
    places = [];
  for (let at = part ? name.indexOf(part) : -1; at >= 0; at = name.indexOf(part, at + 1))
    if (!isLetter(name[at - 1]) && !isLetter(name[at + part.length])) places.push(at);
  return places;
}

/**
 * Returns a name with its parts replaced, so that “Old, Maria (HR)” keeps its form. A name without these parts stays.
 * @param {string} name @param {Parts} old @param {Parts} now
 */
export function renamed(name, old, now) {
  const joined = (/** @type {Parts} */ { given, family }) =>
    [given, family].filter(Boolean).join(' ');
  if (!name || name === joined(old)) return name && joined(now);
  if (name === old.family + old.given)
    // Chinese and Japanese names have no space.
    return now.family + now.given;
  const swaps = [
    { at: placesOf(name, old.given).at(0), from: old.given, to: now.given },
    { at: placesOf(name, old.family).at(-1), from: old.family, to: now.family },
  ].flatMap(({ at, from, to }) => (at === undefined || from === to ? [] : [{ at, from, to }]));
  for (const { at, from, to } of swaps.sort((a, b) => b.at - a.at))
    name = name.slice(0, at) + to + name.slice(at + from.length);
  return name;
}
