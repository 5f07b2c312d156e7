-- Prints the unlogged tables and sequences of the current database, for fillUnlogged.sql. Each line has the ID of the
-- database, that of the table or sequence, and a row or a value. The ID 0 has the database's name. It needs psql and a superuser.
BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY;
SET lock_timeout = '1min';
SET search_path = pg_catalog;
SET DateStyle = ISO;
SET IntervalStyle = postgres;
SET extra_float_digits = 3;
SET lc_monetary = 'C';
SELECT current_setting('server_encoding') AS own_encoding, oid AS id FROM pg_database WHERE datname = current_database() \gset
SET client_encoding = :'own_encoding';
SELECT :id, 0, current_database() WHERE EXISTS (SELECT FROM pg_class WHERE relpersistence = 'u');
-- Unlike a cast, format runs no function of the table's owner.
SELECT format(CASE relkind
  WHEN 'r' THEN 'COPY (SELECT %s, %s, format(''%%s'', ROW(t.*)) FROM ONLY %s t) TO STDOUT'
  ELSE 'COPY (SELECT %s, %s, last_value FROM %s WHERE is_called) TO STDOUT' END, :id, oid, oid::regclass)
FROM pg_class WHERE relpersistence = 'u' AND relkind IN ('r', 'S') ORDER BY relkind = 'S' \gexec
COMMIT;
