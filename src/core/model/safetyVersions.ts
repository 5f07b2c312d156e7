// The manifest versions of safety backups that have only what a restore has changed.
export const SOME_FILES_VERSION = 11;
export const SOME_OBJECTS_VERSION = 14;
