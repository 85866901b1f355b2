// Better Auth refuses a discovery document unless it trusts the origin of every endpoint in it.

/** The origins of further endpoints, by the origin of the issuer. */
const FURTHER: Record<string, string[]> = {
  'https://login.microsoftonline.com': ['https://graph.microsoft.com'],
  'https://accounts.google.com': [
    'https://oauth2.googleapis.com',
    'https://openidconnect.googleapis.com',
    'https://www.googleapis.com',
  ],
};

export function originsOf(issuer: string): string[] {
  const { origin } = new URL(issuer);
  return [origin, ...(FURTHER[origin] ?? [])];
}
