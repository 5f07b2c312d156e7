import assert from 'node:assert/strict';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { SMALL_LOG } from '../../programs/databases/postgres';
import { startEngine, type RunningEngine } from '../../programs/docker/engine';
import { temporaryFolder } from '../../programs/folders';
import { DatabaseMachine } from './support/databaseMachine';
import { sqlIn } from './support/postgres';

const shopWith = (password: string) => `services:
  db:
    image: postgres:17
    environment: { POSTGRES_PASSWORD: ${password}, POSTGRES_INITDB_ARGS: '${SMALL_LOG}' }
    volumes: ['db:/var/lib/postgresql/data']
volumes: { db: {} }
`;

/**
 * A mock of the AppArmor profile of Ubuntu's Docker snap, under which a container with no-new-privileges starts and ends
 * at once. While the file `refuses` exists, the same happens to each running helper.
 */
const runtimeIn = (folder: string) => String.raw`#!/bin/sh
for word; do
  [ "$before" != --bundle ] || spec=$word/config.json
  before=$word
done
refused='"noNewPrivileges":true'
[ ! -e ${folder}/refuses ] || refused='"oomScoreAdj":1000'
if [ -n "$spec" ] && grep -q "$refused" "$spec"; then
  sed -i 's/"args":\[/&"sh","-c","echo operation not permitted >\&2; exit 255",/' "$spec"
fi
exec runc "$@"
`;

describe('PostgreSQL on an engine that confines its containers', () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let engine: RunningEngine;
  let at: DatabaseMachine;
  let backup: string;
  const sql = (statement: string) => sqlIn(at, 'shop-db-1', 'postgres')('postgres', statement);

  before(async () => {
    folder = await temporaryFolder('confined');
    const runtime = join(folder.path, 'confined');
    await writeFile(runtime, runtimeIn(folder.path), { mode: 0o755 });
    engine = await startEngine({
      hostname: 'node1',
      args: [`--add-runtime=confined=${runtime}`, '--default-runtime=confined'],
    });
    at = await DatabaseMachine.makeOn(engine, 'postgres:17');
    await at.machine.up('shop', shopWith('secret'));
    await sql('CREATE TABLE orders AS SELECT generate_series(1, 50) id');
    backup = await at.backUp();
  });
  after(async () => {
    await at.remove();
    await engine.stop();
    await folder.remove();
  });

  it('comes back, although that engine refuses no-new-privileges', async () => {
    const confined = ['run', '--rm', '--security-opt=no-new-privileges', 'postgres:17', 'true'];
    await assert.rejects(engine.docker(...confined), /not permitted/);
    await at.machine.lose();
    await at.restore(backup);
    assert.equal(await sql('SELECT count(*) FROM orders'), '50');
  });

  it('is not green if the helper of a restore would not run', async () => {
    await writeFile(join(folder.path, 'refuses'), '');
    await at.cli.run(['backup', 'shop', '--no-part', 'images']);
    await rm(join(folder.path, 'refuses'));
    const { code, out } = await at.cli.run(['status', 'shop']);
    assert.equal(code, 4, out);
    assert.match(out.replace(/\s+/g, ' '), /can't be restored there.*operation not permitted/);
  });

  it('ends with 4 if its clients have a newer password than its restored files', async () => {
    await at.machine.lose();
    await at.machine.up('shop', shopWith('second'));
    const volume = ['--only', 'volume/node1/shop_db', '--conflict', 'replace'];
    const { code, out, err } = await at.tryRestore(backup, ...volume);
    assert.equal(code, 4, out + err);
    assert.match((out + err).replace(/\s+/g, ' '), /refuses the one that its container has now/);
  });
});
