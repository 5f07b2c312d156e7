-- Makes values print and parse exactly, and statements mean the same, whatever a database or a role has set.
SET client_encoding = 'UTF8';
SET search_path = pg_catalog;
SET standard_conforming_strings = on;
SET quote_all_identifiers = off;
SET client_min_messages = error;
SET DateStyle = ISO;
SET IntervalStyle = postgres;
SET extra_float_digits = 3;
SET bytea_output = hex;
SET lc_monetary = 'C';
SET xmloption = content;
SET array_nulls = on;
SET statement_timeout = 0;
SET jit = off;
SET check_function_bodies = off;
SET default_transaction_isolation = 'read committed';
-- A policy that would hide rows is an error.
SET row_security = off;
SELECT current_setting('is_superuser') AS is_superuser \gset
\if :is_superuser
  SET lc_messages = 'C';
  -- In a deadlock, this session gives way. It is also the time after which autovacuum gives way to it.
  SET deadlock_timeout = '20ms';
\endif
