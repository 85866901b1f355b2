// CSV that a spreadsheet shows as written, and in which it runs no formula.

/** Spreadsheets separate by semicolons where the comma is the decimal mark. */
export const LOCAL_SEPARATOR = (0.5).toLocaleString().includes(',') ? ';' : ',';

// A spreadsheet that expects the other separator ignores our quotes, so a cell may also begin after either one.
const BEFORE_FORMULA = /(^|[,;])(?=[\s"]*[=+\-@＝＋－＠])/g;
/** These letters stand between the digits of a number or a time, as in 1E5. A user name such as e12345 is text. */
const INNER_LETTERS = /(?<=\d\.?)[et](?=[+-]?\d)/gi;
const WORDS_IN_VALUES =
  /^([ap]m|jan(uary)?|feb(ruary)?|mar(ch)?|apr(il)?|may|june?|july?|aug(ust)?|sep(t|tember)?|oct(ober)?|(nov|dec)(ember)?)$/i;

/** Returns true if a spreadsheet may rewrite the text as a number, date or truth value. @param {string} text */
function looksLikeValue(text) {
  if (/^[1-9]\d{0,10}$/.test(text)) return false; // A short integer is shown as it is.
  const words = text.replace(INNER_LETTERS, '').match(/\p{L}+/gu) ?? [];
  return /\p{Nd}/u.test(text)
    ? words.every((word) => WORDS_IN_VALUES.test(word))
    : /^(true|false)$/i.test(text.trim());
}

/** An apostrophe keeps a cell as text. @param {unknown} value */
function cellOf(value) {
  const text = `${value ?? ''}`.replace(/[\p{Cc}\u2028\u2029]+/gu, ' ');
  const marked = looksLikeValue(text) ? `'${text}` : text;
  return `"${marked.replace(BEFORE_FORMULA, "$1'").replaceAll('"', '""')}"`;
}

/** Returns the parts of a file. Its byte order mark tells a spreadsheet that it is UTF-8. @param {unknown[][]} rows */
export const csvOf = (rows, separator = LOCAL_SEPARATOR) => [
  '\ufeff',
  ...rows.map((row) => `${row.map(cellOf).join(separator)}\r\n`),
];
