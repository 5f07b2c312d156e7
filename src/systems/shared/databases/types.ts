import type { DatabaseType } from './databaseType';
import { databaseErrors } from './errors';
import { postgres } from './postgres';

export const DATABASE_TYPES: readonly DatabaseType[] = [postgres];

/** @throws `database.unknownType` */
export function databaseTypeOf({ type }: { type: string }): DatabaseType {
  const found = DATABASE_TYPES.find(({ id }) => id === type);
  if (found !== undefined) return found;
  throw databaseErrors.unknownType({ message: `This version can't load a dump of "${type}".` });
}
