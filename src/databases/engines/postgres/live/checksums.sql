-- Compares rows with the checksums that checksums.ts has stored of a table. It needs functions.sql.
CREATE FUNCTION pg_temp.require_values(source text, saved jsonb, advice text) RETURNS void LANGUAGE plpgsql SET TimeZone = 'GMT' AS $$
DECLARE
  sums text[];
  differing text;
BEGIN
  -- An earlier release has stored none.
  IF saved -> 'checksums' IS NULL THEN RETURN; END IF;
  EXECUTE format('SELECT %s FROM %s', saved ->> 'checksumsExpression', source) INTO sums;
  differing := (SELECT string_agg(c ->> 'name', ', ') FROM jsonb_array_elements(saved -> 'columns') WITH ORDINALITY columns (c, place)
    WHERE sums[place] <> (pg_temp.texts(saved -> 'checksums'))[place]);
  IF differing IS NOT NULL THEN 
    RAISE 'Nothing was changed, because these columns of % would get other values than in the backup: %. %', saved ->> 'name', differing, advice;
  END IF;
END $$;
