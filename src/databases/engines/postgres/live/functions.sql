-- Functions for each session that examines or loads. They end with the session. It needs the table pg_temp.request.
CREATE FUNCTION pg_temp.given(field text) RETURNS jsonb LANGUAGE sql STABLE AS $$
  SELECT nullif(body -> field, 'null') FROM pg_temp.request
$$;
CREATE FUNCTION pg_temp.each_given(field text) RETURNS SETOF jsonb LANGUAGE sql STABLE AS $$
  SELECT jsonb_array_elements(pg_temp.given(field))
$$;
CREATE FUNCTION pg_temp.texts(list jsonb) RETURNS text[] LANGUAGE sql AS $$
  SELECT ARRAY(SELECT jsonb_array_elements_text(nullif(list, 'null')))
$$;
CREATE FUNCTION pg_temp.run(statements text[]) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  statement text;
BEGIN
  FOREACH statement IN ARRAY array_remove(coalesce(statements, '{}'), NULL) LOOP
    EXECUTE statement;
  END LOOP;
END $$;

CREATE FUNCTION pg_temp.has_object(address jsonb) RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
  PERFORM pg_get_object_address(address ->> 'type', pg_temp.texts(address -> 'object_names'), pg_temp.texts(address -> 'object_args'));
  RETURN true;
EXCEPTION WHEN syntax_error_or_access_rule_violation OR invalid_schema_name OR invalid_parameter_value THEN
  RETURN false;
END $$;
