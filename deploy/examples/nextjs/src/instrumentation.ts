// Next.js calls `register` once, when the server starts.
export async function register(): Promise<void> {
  // The bundler needs this form of the condition to leave the import out of the Edge runtime.
  if (process.env.NEXT_RUNTIME === 'nodejs') {
    const { members } = await import('./lib/members');
    await members.migrate();
  }
}
