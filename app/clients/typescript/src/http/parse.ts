// Parses the JSON of responses and webhooks.

/**
 * Parses JSON, and replaces NUL in its string values by U+FFFD.
 *
 * PostgreSQL cannot store NUL, so a name with NUL would fail its webhook and block all later
 * webhooks. An `externalId` stays as it is, because a changed external ID could match another
 * person.
 */
export function parseJson(text: string): unknown {
  return JSON.parse(text, text.includes('\\u0000') ? withoutNul : undefined);
}

function withoutNul(name: string, value: unknown): unknown {
  if (typeof value !== 'string' || name === 'externalId') {
    return value;
  }
  return value.replaceAll('\0', '\ufffd');
}
