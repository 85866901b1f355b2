import { PrismaPg } from '@prisma/adapter-pg';
import { PrismaClient } from '@prisma/client';
import { setting } from './settings';

export const db = new PrismaClient({
  adapter: new PrismaPg({ connectionString: setting('DATABASE_URL') }),
});
