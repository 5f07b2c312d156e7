/** Every cluster type gives a dump an ID below `dump/`. */
export const isDumpId = (id: string): boolean => id.startsWith('dump/');

/** Whether an ID names one database of a server: `database/shop-db-1/postgres/payroll`. */
export const isDatabaseId = (id: string): boolean => id.startsWith('database/');

/** Returns the path that selects a database in its server's dump. */
export const pathInDump = (databaseId: string): string => databaseId.replace(/^database/, 'dump');

/** @param dump the ID of a dump, or the path of one database in it */
export const isInDump = (databaseId: string, dump: string): boolean =>
  `${pathInDump(databaseId)}/`.startsWith(`${dump}/`);

/** The format of a safety backup that has only tables or single databases. */
export const TABLES_FORMAT = 'tables';
