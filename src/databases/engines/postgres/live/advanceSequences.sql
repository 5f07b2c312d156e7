-- Advances each sequence to its number in the JSON object :used, unless it is further.
SELECT format('SELECT setval(%1$L, %2$s) FROM %1$s WHERE %2$s %3$s last_value OR (%2$s = last_value AND NOT is_called)',
  name, number, CASE WHEN seqincrement > 0 THEN '>' ELSE '<' END)
FROM jsonb_each_text(:'used') used (name, number) JOIN pg_sequence ON seqrelid = to_regclass(name)
WHERE number::bigint BETWEEN seqmin AND seqmax \gexec
