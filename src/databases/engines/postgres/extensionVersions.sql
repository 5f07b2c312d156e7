-- Prints a statement for each extension that a dump creates. It installs the present version, if the image has that.
-- Objects with a lower OID belong to the server (FirstNormalObjectId in transam.h).
SELECT format('DO $version$ BEGIN CREATE EXTENSION IF NOT EXISTS %I WITH SCHEMA %s VERSION %L; EXCEPTION WHEN OTHERS THEN END $version$;',
  extname, extnamespace::regnamespace, extversion)
FROM pg_extension WHERE oid >= 16384;
