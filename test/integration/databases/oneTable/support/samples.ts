/* Each server with data from another project. Its container has the files in /samples, and a password in $PASSWORD. */
import { shellWord } from '../../../../../src/text/escape';
import type { DatabaseImage } from '../../../../programs/databases/images';
import { SMALL_LOG } from '../../../../programs/databases/postgres';

/** Shell scripts for the server's container. */
interface Scripts {
  ready: string;
  /** Creates the account `clerk`, which may read the database `shop`. */
  addClerk: string;
  fill: string;
  /** Writes to other tables over one connection, prints the number of each confirmed write, and ends at an error. */
  writer: string;
  /** Prints how many of the first `$1` writes are there. */
  countWrites: string;
  /** Adds rows to the table itself while /tmp/adding exists, also after errors. It prints the mark of each confirmed row. */
  adder: string;
  /** Prints the marks that the table has. */
  printMarks: string;
  /** Prints the rows of the table and of those that refer to it, the line `DEFINITIONS`, and all definitions. */
  print: string;
  /** Makes what is beside the table differ from the backup. */
  changeOthers?: string;
  /** Prints a name such as `shop.contacts`, a tab and a value for each thing that the writer does not change. */
  describe?: string;
  drop: string;
  /** Changes, deletes and adds rows. */
  damage: string;
  /** Reads the table as `clerk`. */
  read: string;
}

export interface Sample extends Scripts {
  type: string;
  image: DatabaseImage;
  folder: string;
  table: string;
  variables(password: string): Record<string, string>;
}

export const DEFINITIONS = 'The definitions:';

const CONTACTS = Array.from(
  { length: 500 },
  (_, n) => `(1, 'Contact ${n}', 'c${n}@example.com', ${n % 2 ? 'NULL' : "'it''s\n\tä 😀'"})`,
);

/** Roundcube's contacts refer to users, and members refer to contacts. Each deletion cascades. */
const ROUNDCUBE = {
  fill: `INSERT INTO users (username, mail_host) VALUES ('first', 'example.com');
    INSERT INTO contacts (user_id, name, email, vcard) VALUES ${CONTACTS.join()};
    INSERT INTO contactgroups (user_id) VALUES (1);
    INSERT INTO contactgroupmembers (contactgroup_id, contact_id) SELECT 1, contact_id FROM contacts WHERE contact_id <= 100`,
  writes: `n=0; while n=$((n + 1)) && echo "INSERT INTO users (username, mail_host, failed_login_counter) VALUES ('$n', '', $n);
    INSERT INTO contactgroups (user_id, name) VALUES (1, '$n'); SELECT $n;"; do sleep 0.1; done`,
  countWrites:
    '"SELECT count(*) FROM users JOIN contactgroups ON name = username WHERE failed_login_counter <= $1"',
  adder: (client: string) => `n=0; while [ -e /tmp/adding ]; do n=$((n + 1)); sleep 0.05
    ${client} "INSERT INTO contacts (user_id, email) VALUES (1, 'mark-$$-$n')" 2>/dev/null && echo "mark-$$-$n"; done`,
  printMarks: "SELECT email FROM contacts WHERE email LIKE 'mark-%'",
  print: `SELECT * FROM contacts ORDER BY 1; SELECT * FROM contactgroupmembers ORDER BY 2; SELECT '${DEFINITIONS}'`,
  damage: `UPDATE contacts SET email = ''; DELETE FROM contacts WHERE contact_id > 400;
    INSERT INTO contacts (user_id, email) VALUES (1, 'later@example.com')`,
};

export function postgresSample(): Sample {
  const clientOf = (user: string) =>
    `PGPASSWORD=$PASSWORD psql -h "$(hostname -i)" -U ${user} -d shop -XAtq -v ON_ERROR_STOP=1`;
  const client = clientOf('postgres');
  const sql = (text: string) => `${client} -c ${shellWord(text)}`;
  return {
    type: 'postgres',
    image: 'postgres:17',
    folder: '/var/lib/postgresql/data',
    table: 'contacts',
    variables: (password) => ({
      POSTGRES_PASSWORD: password,
      POSTGRES_DB: 'shop',
      POSTGRES_INITDB_ARGS: SMALL_LOG,
    }),
    ready: sql('SELECT 1'),
    addClerk: `${client} -c "CREATE USER clerk PASSWORD '$PASSWORD'"`,
    fill: `${client} -f /samples/postgres.initial.sql && ${sql(`${ROUNDCUBE.fill}; GRANT SELECT ON contacts TO clerk`)}`,
    writer: `${ROUNDCUBE.writes} | ${client}`,
    countWrites: `${client} -c ${ROUNDCUBE.countWrites}`,
    adder: ROUNDCUBE.adder(`${client} -c`),
    printMarks: sql(ROUNDCUBE.printMarks),
    print: `${sql(ROUNDCUBE.print)} && pg_dump -U postgres --schema-only shop | grep -v 'restrict '`,
    drop: sql('DROP TABLE contacts CASCADE'),
    damage: sql(ROUNDCUBE.damage),
    read: `${clientOf('clerk')} -c 'SELECT count(*) FROM contacts'`,
  };
}

/** The other database is `mysql`, because `print` lists the databases. */
const MYSQL_BYSTANDERS = {
  change: `CREATE TABLE mysql.contacts AS SELECT * FROM contacts LIMIT 3;
    CREATE VIEW mysql.mails AS SELECT email FROM shop.contacts;
    CREATE USER later; GRANT SELECT ON shop.contacts TO later;
    INSERT INTO identities (user_id, name, email) VALUES (1, 'later', 'later@example.com')`,
  describe: `CHECKSUM TABLE contacts, contactgroupmembers, identities, mysql.contacts;
    SELECT CONCAT('tables/', table_schema, '/', table_name), table_type FROM information_schema.tables;
    SELECT CONCAT('keys/', constraint_name), table_name, referenced_table_name, delete_rule FROM information_schema.referential_constraints;
    SELECT CONCAT('views/', table_name), view_definition FROM information_schema.views WHERE table_name = 'mails';
    SELECT CONCAT('accounts/', user, '@', host), HEX(authentication_string) FROM mysql.user;
    SELECT CONCAT('grants/', user, '/', table_name), db, table_priv FROM mysql.tables_priv;
    SELECT 'databases', GROUP_CONCAT(schema_name ORDER BY schema_name) FROM information_schema.schemata;
    SELECT 'settings', @@global.read_only, @@global.foreign_key_checks, @@global.sql_mode, @@global.max_allowed_packet`,
};

export function mysqlSample(type: 'mysql' | 'mariadb'): Sample {
  const clientOf = (user: string) =>
    `MYSQL_PWD=$PASSWORD ${type} -h 127.0.0.1 -u ${user} --default-character-set=utf8mb4 --skip-reconnect -NBn shop`;
  const client = clientOf('root');
  const sql = (text: string) => `${client} -e ${shellWord(text)}`;
  const prefix = type.toUpperCase();
  const dump = `MYSQL_PWD=$PASSWORD ${type === 'mysql' ? 'mysqldump' : 'mariadb-dump'} --no-data --skip-lock-tables --compact shop`;
  // Counters only grow. MySQL prints a column's inherited character set once the table has been loaded from a dump.
  const comparable = `sed -E 's/ AUTO_INCREMENT=[0-9]+//; s/ CHARACTER SET utf8mb4 COLLATE/ COLLATE/'`;
  return {
    type,
    image: type === 'mysql' ? 'mysql:8' : 'mariadb:11',
    folder: '/var/lib/mysql',
    table: 'contacts',
    variables: (password) => ({
      [`${prefix}_ROOT_PASSWORD`]: password,
      [`${prefix}_DATABASE`]: 'shop',
    }),
    ready: sql('DO 1'),
    addClerk: `${client} -e "CREATE USER clerk IDENTIFIED BY '$PASSWORD'; GRANT SELECT ON shop.* TO clerk"`,
    fill: `${client} </samples/mysql.initial.sql && ${sql(ROUNDCUBE.fill)}`,
    writer: `${ROUNDCUBE.writes} | ${client}`,
    countWrites: `${client} -e ${ROUNDCUBE.countWrites}`,
    adder: ROUNDCUBE.adder(`${client} -e`),
    printMarks: sql(ROUNDCUBE.printMarks),
    print: `${sql(`${ROUNDCUBE.print}; SHOW DATABASES`)} && ${dump} | ${comparable}`,
    changeOthers: sql(MYSQL_BYSTANDERS.change),
    describe: sql(MYSQL_BYSTANDERS.describe),
    drop: sql('SET foreign_key_checks = 0; DROP TABLE contacts'),
    damage: sql(ROUNDCUBE.damage),
    read: `${clientOf('clerk')} -e 'SELECT count(*) FROM contacts'`,
  };
}

const ISO_CODES = {
  fill: `const part = (name) => JSON.parse(fs.readFileSync('/samples/iso_' + name + '.json'))[name];
    db.createCollection('countries', { validator: { name: { $type: 'string' } }, collation: { locale: 'fr' } });
    db.countries.createIndex({ alpha_2: 1 }, { unique: true });
    db.countries.insertMany(part('3166-1'));
    db.regions.insertMany(part('3166-2').slice(0, 300));
    db.createView('flags', 'countries', [{ $project: { flag: 1 } }]);
    db.createCollection('visits')`,
  adder: `for (let n = 1; fs.existsSync('/tmp/adding'); n++) {
      const mark = 'mark-' + process.pid + '-' + n;
      try { db.countries.insertOne({ alpha_2: mark, name: mark }); print(mark); } catch {}
      sleep(100);
    }`,
  print: `print(EJSON.stringify(db.countries.find().sort({ _id: 1 }).toArray(), null, 1));
    print(db.flags.countDocuments(), db.regions.countDocuments());
    print('${DEFINITIONS}');
    const sorted = (all) => all.sort((a, b) => a.name.localeCompare(b.name));
    for (const { name, options } of sorted(db.getCollectionInfos())) print(name, EJSON.stringify(options));
    for (const { name, key, unique, collation } of sorted(db.countries.getIndexes())) print(name, EJSON.stringify([key, unique, collation]));
    print(db.getMongo().getDBNames().join())`,
  damage: `db.countries.updateMany({}, { $set: { name: '' } }); db.countries.deleteMany({ alpha_2: /^A/ });
    db.countries.insertOne({ alpha_2: 'XX', name: 'later' })`,
};

export function mongoSample(): Sample {
  const address = 'mongodb://127.0.0.1/shop?retryWrites=false&serverSelectionTimeoutMS=60000';
  const run = (script: string, user = 'root --authenticationDatabase admin') =>
    `HOME=/tmp mongosh --quiet -u ${user} -p "$PASSWORD" '${address}' --eval ${shellWord(script)}`;
  return {
    type: 'mongodb',
    image: 'mongo:8',
    folder: '/data/db',
    table: 'countries',
    variables: (password) => ({
      MONGO_INITDB_ROOT_USERNAME: 'root',
      MONGO_INITDB_ROOT_PASSWORD: password,
    }),
    ready: `grep -q bind_ip_all /proc/1/cmdline && ${run('1')}`,
    addClerk: run(`db.createUser({ user: 'clerk', pwd: process.env.PASSWORD, roles: ['read'] })`),
    fill: run(ISO_CODES.fill),
    writer: run('for (let n = 1; ; n++) { db.visits.insertOne({ n }); print(n); sleep(200); }'),
    countWrites: `LAST=$1 ${run('db.visits.countDocuments({ n: { $lte: Number(process.env.LAST) } })')}`,
    adder: run(ISO_CODES.adder),
    printMarks: run("db.countries.distinct('name').join()"),
    print: run(ISO_CODES.print),
    drop: run('db.countries.drop()'),
    damage: run(ISO_CODES.damage),
    read: run('db.countries.countDocuments()', 'clerk'),
  };
}
