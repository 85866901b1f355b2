import { members } from '@/lib/members';

export const POST = members.webhook;
