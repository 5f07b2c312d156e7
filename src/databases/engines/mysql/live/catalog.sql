-- Prints what catalog.ts reads about a server and one database. It needs that database's name in place of :database,
-- because only a constant keeps MariaDB from opening the tables of all databases.
SELECT 'server', CURRENT_USER(), @@max_allowed_packet, @@lower_case_table_names > 0, CONCAT(@@read_only) NOT IN ('0', 'OFF'),
  EXISTS (SELECT 1 FROM information_schema.user_privileges WHERE REPLACE(grantee, '''', '') = CURRENT_USER() AND privilege_type = 'SUPER'),
  @@log_bin AND NOT @@log_bin_trust_function_creators, 0 /*M!101100 OR @@secure_timestamp = 'NO' */, 0 /*M! + 1 */;
SELECT 'privilege', privilege_type FROM information_schema.user_privileges WHERE REPLACE(grantee, '''', '') = CURRENT_USER();
SELECT 'replica', 1 FROM information_schema.processlist
  WHERE user = 'system user' AND (command LIKE 'Slave%' OR state REGEXP 'source|master|relay log');
SELECT 'database', default_collation_name FROM information_schema.schemata WHERE schema_name = :database;
SELECT 'schema', schema_name FROM information_schema.schemata;
SELECT 'table', table_name, table_type, UPPER(engine), IFNULL(auto_increment, 0) FROM information_schema.tables
  WHERE table_schema = :database ORDER BY table_type <> 'SEQUENCE', table_name;
SELECT 'column', table_name, column_name, column_type, IFNULL(collation_name, ''), is_nullable, IFNULL(generation_expression, ''),
  IF(column_default LIKE '%val(`%`.`%', column_default, ''), extra, IFNULL(column_default, 'NULL') <> 'NULL'
  FROM information_schema.columns
  WHERE table_schema = :database ORDER BY ordinal_position;
SELECT 'index', table_name, index_name, non_unique, IFNULL(column_name, ''), IFNULL(sub_part, 0), index_type
  FROM information_schema.statistics WHERE table_schema = :database ORDER BY index_name <> 'PRIMARY', index_name, seq_in_index;
SELECT 'foreignKey', constraint_name, table_schema, table_name, column_name, referenced_table_schema, referenced_table_name,
  referenced_column_name FROM information_schema.key_column_usage
  WHERE referenced_table_name IS NOT NULL AND :database IN (table_schema, referenced_table_schema) ORDER BY ordinal_position;
SELECT 'setsNull', table_name, constraint_name FROM information_schema.referential_constraints
  WHERE constraint_schema = :database AND delete_rule = 'SET NULL';
SELECT 'program', routine_type, routine_name, definer FROM information_schema.routines WHERE routine_schema = :database ORDER BY 2;
SELECT 'program', 'TRIGGER', trigger_name, definer, event_object_table, CONCAT(action_timing, ' ', event_manipulation)
  FROM information_schema.triggers WHERE event_object_schema = :database ORDER BY action_order;
SELECT 'program', 'VIEW', table_name, definer FROM information_schema.views WHERE table_schema = :database;
SELECT 'program', 'EVENT', event_name, definer FROM information_schema.events WHERE event_schema = :database
