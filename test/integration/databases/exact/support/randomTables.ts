/* A table with random columns is saved, migrated, damaged and restored. Its twin is only migrated, by the server itself. */
import assert from 'node:assert/strict';
import { repeatText, seedsOf } from '../../../../support/random/rounds';
import { SeededRandom } from '../../../../support/random/seededRandom';
import { requestOf, restore, save, type Site } from './site';

interface Kind {
  type: string;
  values: string[];
  wider?: string;
}

const SHARED: Kind[] = [
  { type: 'smallint', values: ['-32768', '0', '7'], wider: 'bigint' },
  { type: 'decimal(8, 2)', values: ['0.10', '-999999.99'], wider: 'decimal(20, 6)' },
  { type: 'varchar(12)', values: ["''", "'NULL'", "'it''s 😀 '", "'a\tb\nc'"], wider: 'text' },
  { type: 'date', values: ["'1000-01-01'", "'2024-02-29'"] },
  { type: 'double precision', values: ['0.1', '1e300', '-2.2250738585072014e-308'] },
];
const POSTGRES: Kind[] = [
  { type: 'real', values: ['0.1', "'NaN'"], wider: 'float8' },
  {
    type: 'timestamptz(3)',
    values: ["'2020-10-25 02:30:00.123'", "'infinity'"],
    wider: 'timestamptz(6)',
  },
  { type: 'bytea', values: [String.raw`'\x00ff5c'`, "''"] },
  { type: 'json', values: [`'{"b":  1, "a": 1.50}'`, "'null'"], wider: 'jsonb' },
  { type: 'int[]', values: ["'{1,NULL}'", "'[0:0]={5}'"], wider: 'bigint[]' },
  { type: 'interval', values: ["'1 year -3 days 0.5 seconds'"] },
  { type: 'char(4)', values: ["'é'", "'a b'"] },
];
const MYSQL: Kind[] = [
  { type: 'FLOAT', values: ['1234567.9', '0.1'], wider: 'DOUBLE' },
  { type: 'TIMESTAMP(3) NULL', values: ["'2020-10-25 02:30:00.123'"], wider: 'TIMESTAMP(6) NULL' },
  { type: 'DATETIME', values: ["'9999-12-31 23:59:59'"], wider: 'DATETIME(6)' },
  { type: 'VARBINARY(4)', values: ['0x00ff5c27', "''"], wider: 'BLOB' },
  { type: 'VARCHAR(4) CHARSET latin1', values: ["'é€'"], wider: 'VARCHAR(9) CHARSET utf8mb4' },
  { type: 'VARCHAR(4) CHARSET sjis', values: ["'表ソ'"], wider: 'TEXT CHARSET utf16' },
  { type: "ENUM('2', '1', '👍')", values: ["'1'", "'👍'"], wider: "ENUM('👍', '0', '1', '2')" },
  { type: "SET('a', '😀')", values: ["''", "'a,😀'"], wider: "SET('z', 'a', '😀')" },
  { type: 'BIT(9)', values: ['0', '511'] },
  { type: 'JSON', values: [`'{"ö": [1.0, null]}'`] },
];
const ZONES = ['+00:00', '+02:00', '-09:30'];

export function randomTableTrials(site: Site): void {
  const isPostgres = site.type === 'postgres';
  const kinds = [...SHARED, ...(isPostgres ? POSTGRES : MYSQL)];
  for (const seed of seedsOf(4)) {
    it(`restores a table with random columns and migrations (seed ${seed})`, async () => {
      const random = new SeededRandom(seed);
      const pick = <T>(list: readonly T[]): T => list[random.below(list.length)] ?? assert.fail();
      const columns = Array.from({ length: 9 }, (_, at) => ({ name: `c${at}`, ...pick(kinds) }));
      const zone = `SET ${isPostgres ? 'TimeZone' : 'time_zone'} = '${pick(ZONES)}';`;
      const rows = [1, 2, 3, 4, 5].map(
        (id) => `(${id}, ${columns.map(({ values }) => pick([...values, 'NULL'])).join(', ')})`,
      );
      const inBoth = (statement: string) =>
        ['damaged', 'twin']
          .map((table) => `${statement.replaceAll('TABLE_NAME', table)};`)
          .join('\n');
      const definition = columns.map(({ name, type }) => `${name} ${type}`).join(', ');
      await site.create(
        'shop',
        zone +
          inBoth(
            `CREATE TABLE TABLE_NAME (id int PRIMARY KEY, ${definition}); INSERT INTO TABLE_NAME VALUES ${rows.join(', ')}`,
          ),
      );
      const request = requestOf(await save(site, ['damaged']));

      const changes = columns.flatMap(({ name, wider }) => {
        const widening = isPostgres
          ? `ALTER ${name} TYPE ${wider}`
          : `MODIFY ${name} ${wider} FIRST`;
        return pick([[], [`DROP ${name}`], ...(wider ? [[widening], [widening]] : [])]);
      });
      const migration = [...changes, 'ADD added int DEFAULT 4'].join(', ');
      const loss = pick([
        'DELETE FROM damaged WHERE id > 2',
        'UPDATE damaged SET id = id + 10',
        'TRUNCATE damaged',
      ]);
      await site.sql(`${inBoth(`ALTER TABLE TABLE_NAME ${migration}`)} ${loss}`);
      await restore(site, request);
      const rowsOf = (table: string) => site.sql(`SELECT * FROM ${table} ORDER BY id`);
      assert.equal(await rowsOf('damaged'), await rowsOf('twin'), repeatText(seed));
    });
  }
}
