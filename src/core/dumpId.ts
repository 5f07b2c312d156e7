/** Every cluster type gives a dump an ID below `dump/`. */
export const isDumpId = (id: string): boolean => id.startsWith('dump/');

/** Whether an ID names one database of a server: `database/shop-db-1/postgres/payroll`. */
export const isDatabaseId = (id: string): boolean => id.startsWith('database/');
