// A serverless host runs no timers, so a scheduler requests this route every minute.
import { createHash, timingSafeEqual } from 'node:crypto';
import { members } from '@/lib/members';
import { setting } from '@/lib/settings';

export async function GET(request: Request): Promise<Response> {
  const given = digest(request.headers.get('Authorization') ?? '');
  const expected = digest(`Bearer ${setting('CRON_SECRET')}`);
  if (!timingSafeEqual(given, expected)) return new Response(null, { status: 401 });
  await members.catchUp();
  return new Response(null, { status: 204 });
}

/** `timingSafeEqual` needs values of the same length. */
function digest(text: string): Buffer {
  return createHash('sha256').update(text).digest();
}
