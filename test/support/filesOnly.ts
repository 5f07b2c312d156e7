/** The fields of an entry whose backups run nothing in its containers, and pause none. For tests of something else, which it keeps quick. */
export const FILES_ONLY = { databases: false, pause: false };
