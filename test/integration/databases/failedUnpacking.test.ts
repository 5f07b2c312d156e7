import assert from 'node:assert/strict';
import { DatabaseMachine } from './support/databaseMachine';
import { SHOP_DB } from './support/shop';
import { reasonsOf } from './support/sqlite';

const MARIADB = {
  image: 'mariadb:11',
  unpacker: 'mbstream',
  service: `volumes: ['db:/var/lib/mysql'], command: [--log-bin=own],
    environment: { MARIADB_ROOT_PASSWORD: secret, MARIADB_DATABASE: shop }`,
  client: 'MYSQL_PWD=secret mariadb -h 127.0.0.1 -NB shop -e',
} as const;
const POSTGRES = {
  image: 'postgres:17',
  unpacker: 'tar',
  service: `volumes: ['db:/var/lib/postgresql/data'], environment: { POSTGRES_PASSWORD: secret }`,
  client: 'psql -h 127.0.0.1 -U postgres -XAtqc',
} as const;

for (const server of [POSTGRES, MARIADB]) {
  describe(`An image of ${server.image} that can't unpack the stored files`, () => {
    let at: DatabaseMachine;
    let backup: string;

    async function sql(text: string): Promise<string> {
      await at.until(SHOP_DB, `${server.client} 'SELECT 1'`);
      return (await at.exec(SHOP_DB, `${server.client} '${text}'`)).trim();
    }

    async function succeed(command: string): Promise<string> {
      const { code, out, err } = await at.cli.run(command.split(' '));
      assert.equal(code, 0, err + out);
      return (err + out).replace(/\s+/g, ' ');
    }

    /** @returns what the failure prints in quotes, by how that begins */
    async function failRestore() {
      const { out, err } = await at.tryRestore(
        backup,
        '--conflict',
        'replace',
        '--no-safety-backup',
      );
      const text = (err + out).replace(/\s+/g, ' ');
      assert.match(text, /did not unpack its stored files/);
      return (start: string) =>
        new RegExp(`"(?:cluster-backup )?(${start}[^"]*)"`).exec(text)?.[1] ?? assert.fail(text);
    }

    before(async () => {
      at = await DatabaseMachine.make(server.image);
      const { engine } = at.machine;
      const image = `broken-${server.image}`;
      await at.machine.sh(`echo 'echo It broke. >&2; exit 1' >broken; chmod 755 broken`);
      await engine.docker('create', '--name', 'draft', server.image);
      await engine.docker(
        'cp',
        at.machine.path('broken'),
        `draft:/usr/local/bin/${server.unpacker}`,
      );
      await engine.docker('commit', 'draft', image);
      await engine.docker('rm', '--volumes', 'draft');
      await at.machine.up(
        'shop',
        `services:\n  db: { image: '${image}', ${server.service} }\nvolumes: { db: {} }\n`,
      );
      await sql('CREATE TABLE orders AS SELECT 7 AS n');
      backup = await at.backUp();
    });
    after(() => at.remove());

    it('gets its rows from the dump by the printed advice', async () => {
      await sql('DELETE FROM orders');
      const printed = await failRestore();
      const finish = printed('repair shop --finish');
      assert.match(
        await succeed(`${finish} --dry-run --verbose`),
        /instead of the files: --answer useDump:/,
      );
      await succeed(`${finish} ${printed('--answer')} --yes`);
      assert.equal(await sql('SELECT n FROM orders'), '7');
    });

    if (server !== MARIADB) return;

    it('has a plan with the size and the limits of its copy', async () => {
      const plan = await succeed(`restore ${backup} --conflict replace --dry-run --verbose`);
      assert.match(plan, /shop_db .{0,60}\d MB/);
      assert.match(plan, /binary logs do not come back/);
    });

    it('is paused if mariadb-backup fails too, and only the cause is printed', async () => {
      await at.exec(
        SHOP_DB,
        `printf '%s\\n' '#!/bin/sh' 'exec /usr/bin/mariadb-backup "$@" >/dev/full' >/usr/sbin/mariadb-backup
        chmod 755 /usr/sbin/mariadb-backup`,
      );
      const said = await succeed('backup shop --no-part images');
      await at.exec(SHOP_DB, 'rm /usr/sbin/mariadb-backup');
      assert.match(said, /mariadb-backup: .*No space left.*read in a pause instead/);
      assert.doesNotMatch(said, /Connecting to|does not need this/);
      const [paused = ''] = /\b[0-9A-Z]{26}\b/.exec(said) ?? [];
      await sql('CREATE TABLE later (n INT)');
      assert.doesNotMatch(
        await succeed(`restore ${paused} --conflict replace --dry-run`),
        /binary logs/,
      );
    });

    it('starts empty only after a warning, and keeps its last good backup', async () => {
      const printed = await failRestore();
      assert.match(
        await succeed(`${printed('repair shop --keep')} --yes`),
        /a database can start empty/,
      );
      assert.equal(await sql('SHOW TABLES'), '');
      await at.backUp();
      assert.match(JSON.stringify(await reasonsOf(at)), /contents are kept in backup/);
      assert.match(await succeed(`show ${backup} --json`), /"pin": true/);
    });
  });
}
