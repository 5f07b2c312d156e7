-- Functions that build and run queries on the user's tables.
CREATE FUNCTION pg_temp.list(columns text[], prefix text = '') RETURNS text LANGUAGE sql AS $$
  SELECT string_agg(prefix || quote_ident(name), ', ') FROM unnest(columns) name
$$;

-- Keys need the operators of extensions, and functions in constraints often count on the usual search path.
-- An operator of another user could run with our privileges.
SELECT concat_ws(', ', 'pg_catalog', string_agg(quote_ident(nspname), ', '), 'pg_temp') AS usual_path FROM pg_namespace n
WHERE (nspname = 'public' OR oid IN (SELECT extnamespace FROM pg_extension)) AND NOT EXISTS (
  SELECT FROM pg_operator JOIN pg_roles r ON r.oid = oprowner WHERE oprnamespace = n.oid AND NOT rolsuper AND rolname <> current_user) \gset
CREATE FUNCTION pg_temp.evaluate(query text, OUT result bigint) LANGUAGE plpgsql SET search_path = :usual_path AS $$
BEGIN
  EXECUTE query INTO result;
END $$;
CREATE FUNCTION pg_temp.count_of(template text, VARIADIC parts text[]) RETURNS bigint LANGUAGE sql AS $$
  SELECT pg_temp.evaluate(format('SELECT count(*) FROM (SELECT FROM %s) counted', format(template, VARIADIC parts)))
$$;
