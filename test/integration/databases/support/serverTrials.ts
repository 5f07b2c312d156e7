/* What every database server must pass. Each server is described in a file next to this one. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { compareDatabases } from '../../../../src/core/contents/databaseChanges';
import type { BackupFile } from '../../../../src/core/model/model';
import { swarmManifestSchema } from '../../../../src/systems/docker/archive/layout';
import { runCommand, type Shell } from '../../../../src/databases/scripts';
import { TemporaryServer } from '../../../../src/databases/load/temporaryServer';
import { databaseTypeOf } from '../../../../src/databases/engines/types';
import type { DatabaseImage } from '../../../programs/databases/images';
import { AdapterFixture, context } from '../../swarm/support/adapterFixture';
import { waitFor } from '../../../programs/wait';
import { backUpWhileBusy, restoreEach, type BusyBackup } from './busyBackups';
import { DatabaseMachine } from './databaseMachine';
import { followSheetOn } from './sheet';

export const DB = 'shop-db-1';

export interface ServerUnderTest {
  type: string;
  image: DatabaseImage;
  /** Further fields of its service, in YAML's flow style. */
  service: string;
  folder: string;
  /** Returns a command that runs statements as a program does: over the network, with a password. */
  client(database: string, statements: string): string;
  /** The database with the moves, and another name for it. */
  names: [string, string];
  /** Succeeds when the server is ready. */
  ready: string;
  setUp(at: DatabaseMachine): Promise<unknown>;
  /** A script that makes moves without end, over one connection. */
  writer: string;
  /** Prints the number of moves. */
  moves: string;
  /** Checks what `setUp` has created, and that each move is whole. */
  assertComplete(at: DatabaseMachine): Promise<void>;
  addTable: string;
  /** Prints 1 if that table exists, and otherwise 0. */
  hasTable: string;
  /** Damages the files of a stopped server in `$folder`. */
  damage: string;
}

export async function ask(
  at: DatabaseMachine,
  server: ServerUnderTest,
  statements: string,
  database = server.names[0],
): Promise<string> {
  return (await at.exec(DB, server.client(database, statements))).trim();
}

/** Starts the server alone, on an empty machine. */
export async function startServer(at: DatabaseMachine, server: ServerUnderTest): Promise<void> {
  const { image, folder, service } = server;
  const db = `{ image: '${image}', volumes: ['db:${folder}'], ${service} }`;
  await at.machine.lose();
  await at.machine.up('shop', `services:\n  db: ${db}\nvolumes: { db: {} }\n`);
  await at.until(DB, server.ready);
}

/** Returns what a backup says, which must have stored the server's files instead of a dump. */
export async function problemOfBackup(at: DatabaseMachine): Promise<string> {
  const { out, err } = await at.cli.run(['backup', 'shop', '--no-part', 'images', '--json']);
  assert.match(out, /"manifest"/, err);
  assert.doesNotMatch(out, /"dump\/shop-db-1[^"]*":/);
  return out + err;
}

/** A server that is written to without end, and its backup. */
interface BusyServer {
  at: DatabaseMachine;
  backup: string;
  /** The number of moves before the backup began. */
  committed: number;
  /** That backup, and those of the earlier rounds. */
  rounds: BusyBackup<number>[];
  startWriter: () => Promise<unknown>;
  moves: (database?: string) => Promise<number>;
  /** Waits for the server, and checks that it has all that the backup has. */
  assertBack: (committed?: number) => Promise<void>;
}

/** Starts and backs up the server before the tests of the calling suite. */
export function useBusyServer(server: ServerUnderTest): () => BusyServer {
  let at: DatabaseMachine;
  let rounds: Awaited<ReturnType<typeof backUpWhileBusy<number>>>;

  const startWriter = () => at.machine.engine.docker('exec', '-d', DB, 'sh', '-c', server.writer);
  const moves = async (database?: string) => Number(await ask(at, server, server.moves, database));
  const assertBack = async (committed = rounds[0].committed) => {
    await at.until(DB, server.ready);
    assert.ok((await moves()) >= committed);
    await server.assertComplete(at);
  };

  before(async () => {
    at = await DatabaseMachine.make(server.image);
    await startServer(at, server);
    await server.setUp(at);
    await at.exec(DB, `cd ${server.folder} && mkdir notes && echo kept > notes/today.txt`);
    await startWriter();
    await at.until(DB, `[ "$(${server.client(server.names[0], server.moves)})" -gt 2 ]`);
    rounds = await backUpWhileBusy(at, moves);
  });
  after(() => at.remove());

  return () => ({ at, ...rounds[0], rounds, startWriter, moves, assertBack });
}

/** Adds the main path to the calling suite: a backup, a loss and a restore. */
export function lossTrial(server: ServerUnderTest, busy: () => BusyServer): void {
  it('comes back on an empty machine, with all that was committed', async () => {
    const { at, rounds, assertBack } = busy();
    const direct = databaseTypeOf(server).dumpsOwnFiles
      ? { table: /^0 keys$/, count: () => ask(at, server, 'dbsize') }
      : { table: /^shop moves$/, count: () => ask(at, server, server.moves) };
    await restoreEach(
      at,
      rounds,
      (committed, printed) => {
        assert.equal(
          printed.includes('Loaded from a dump'),
          databaseTypeOf(server).dumpsOwnFiles === true,
        );
        return assertBack(committed);
      },
      direct,
    );
    assert.equal(await at.exec(DB, `cat ${server.folder}/notes/today.txt`), 'kept\n');
  });
}

/** Kills a backup while each of these programs of ours runs in the server's container. */
export function killTrials(programs: readonly string[], busy: () => BusyServer): void {
  for (const program of programs) {
    it(`is written to again after a backup is killed during ${program}`, async () => {
      const { at, moves } = busy();
      // A stopped program keeps the backup at this step. It may end before the signal arrives.
      const stop = `kill -STOP \${p#/proc/} && grep -q '^State:.T' $p/status`;
      const find = `for p in /proc/[0-9]*; do read -r name <$p/comm && [ "$name" = ${program} ] && ${stop} && break 2; done`;
      const caught = at.exec(DB, `while sleep 0.03; do ${find}; done 2>&-; echo \${p#/proc/}`);
      let pid = '';
      // A quick program can end between two looks.
      while (pid === '') {
        const { child, result } = at.cli.start(['backup', 'shop', '--no-part', 'images']);
        pid = (await Promise.race([caught, result.then(() => '')])).trim();
        child.kill('SIGKILL');
        await result;
      }
      await at.exec(DB, `kill -CONT ${pid} || [ ! -e /proc/${pid} ]`);
      await at.until(DB, `! grep -s '^State:.[^Z]' /proc/${pid}/status`);
      const before = await moves();
      await waitFor('a further move', async () => (await moves()) > before || undefined, {
        timeoutMs: 60_000,
      });
    });
  }
}

export function sheetTrial(busy: () => BusyServer): void {
  it('comes back with the commands of the recovery sheet', async () => {
    const { at, assertBack } = busy();
    await at.machine.lose();
    assert.doesNotMatch(await followSheetOn(at), /Not loaded/);
    await assertBack();
  });
}

/** Adds the loads of a whole dump to the calling suite. */
export function wholeDumpTrials(server: ServerUnderTest, busy: () => BusyServer): void {
  const dump = `dump/${DB}/${server.type}`;
  const [name] = server.names;

  it('loads into a temporary server, which counts, answers and finds damage', async () => {
    const { at, backup, committed } = busy();
    const { engine } = at.machine;
    const { backups } = (await at.cli.json(['list'])) as { backups: BackupFile[] };
    const archive = backups.find(({ manifest }) => manifest.id === backup)?.path ?? '';
    const manifest = await at.machine.sh(`tar -xOf ${archive} manifest.json`);
    const [{ database, folder } = {}] = swarmManifestSchema.parse(JSON.parse(manifest)).dumps ?? [];
    assert.ok(database);
    assert.doesNotMatch(JSON.stringify(database), /s3cret/);
    await at.machine.sh(`tar -xOf ${archive} --wildcards '${folder}/*' | gzip -dc > dump`);
    const bytes = await readFile(join(at.machine.srv, 'dump'));
    const scan = (length: number) => {
      const scanner = databaseTypeOf(database).scanner();
      for (let start = 0; start < length; start += 4093)
        scanner.push(bytes.subarray(start, Math.min(length, start + 4093)));
      return scanner.finish();
    };
    for (const lacking of [1, 4, 9, 40, 100, bytes.length >> 1])
      assert.equal(scan(bytes.length - lacking), undefined, `without ${lacking} bytes`);
    const contents = scan(bytes.length);
    assert.ok(contents?.databases.includes(name));

    const container = ['--name', 'alone', '--network', 'none', '--entrypoint', 'sleep'];
    await engine.docker('run', '-d', ...container, server.image, '1000');
    const shellOf =
      (user: string): Shell =>
      ({ command, input }) => {
        const args = ['--host', engine.host, 'exec', '-i', '-u', user, 'alone', ...command];
        const child = spawn(engine.cli, args);
        input.on('error', () => child.stdin.end()).pipe(child.stdin.on('error', () => undefined));
        const ended = Promise.all([once(child, 'close'), text(child.stderr)]);
        const end = () => ended.then(([[code], errors]) => ({ code: Number(code), errors }));
        return Promise.resolve({ output: child.stdout, end });
      };
    const { signal } = new AbortController();
    const inFolder = (path: string) =>
      TemporaryServer.in({ shellOf }, database, { within: '/tmp', folder: path }, signal);
    const streamOf = (all: Buffer) => ({ chunks: Readable.from([all]), bytes: all.length });
    await assert.rejects((await inFolder('/tmp/cut')).load(streamOf(bytes.subarray(0, -1))), {
      code: 'database.dumpCut',
    });
    const alone = await inFolder('/tmp/whole');
    await alone.load(streamOf(bytes));
    await alone.check();
    assert.equal((await alone.ask())?.state, 'yes');
    const linesOf = (tables: { database: string; name: string; rows: number }[] = []) =>
      tables
        .map((one) => `${one.database} ${one.name} ${contents?.isEstimate ? '' : one.rows}`)
        .sort();
    assert.deepEqual(linesOf(await alone.tables()), linesOf(contents?.tables));
    assert.ok(Number(await alone.query(server.moves, name)) >= committed);
    await assert.rejects(alone.query('no such thing', name), { code: 'database.failed' });
    const typed = Readable.from(`${server.moves}\n`);
    const client = await runCommand(shellOf(alone.user), alone.clientCommand(name), signal, typed);
    assert.match(client.output, new RegExp(`\\b${await alone.query(server.moves, name)}\\b`));
    await alone.stop();

    await engine.docker('exec', 'alone', 'sh', '-ec', `folder=/tmp/whole; ${server.damage}`);
    await assert.rejects(
      alone.start().then(() => alone.check()),
      { code: 'database.failed' },
    );
    await engine.docker('rm', '--force', '--volumes', 'alone');
  });

  it('comes back from its dump over the running server, without a table that was added later', async () => {
    const { at, backup, startWriter, assertBack } = busy();
    await ask(at, server, server.addTable);
    await startWriter();
    await at.restore(backup, '--only', dump);
    await assertBack();
    assert.equal(await ask(at, server, server.hasTable), '0');
  });
}

/** Adds `wholeDumpTrials` and the other uses of a dump. Afterwards, the server has a database of each name. */
export function dumpTrials(server: ServerUnderTest, busy: () => BusyServer): void {
  const dump = `dump/${DB}/${server.type}`;
  const [name, otherName] = server.names;

  wholeDumpTrials(server, busy);

  it('is unchanged until it is written to, and then shows the table that differs', async () => {
    const { at } = busy();
    const fixture = await AdapterFixture.make();
    const adapter = fixture.adapter({ host: at.machine.engine.host, databases: true });
    // Such a server's values are read only by a backup.
    const { dumpsOwnFiles } = databaseTypeOf(server);
    const read = async () => {
      const tables = await adapter.currentTables?.(
        { [dump]: { place: '', tables: [] } },
        undefined,
        context(),
      );
      // On a busy machine, reading the values can exceed its time limit.
      return tables?.[dump] && (dumpsOwnFiles ?? tables[dump].digest) ? tables : undefined;
    };
    const current = () => waitFor('its tables', read, { timeoutMs: 240_000 });
    const before = await current();
    assert.equal(
      compareDatabases(before, await current())[0]?.state,
      dumpsOwnFiles ? 'sameCounts' : 'same',
    );
    if (dumpsOwnFiles) {
      const same = await at.cli.run(['diff', await at.backUp(), await at.backUp(), '--only', dump]);
      assert.equal(same.code, 0, same.out + same.err);
    }
    await ask(at, server, server.addTable);
    assert.equal(compareDatabases(before, await current())[0]?.tables.length, 1);
    await fixture.remove();
  });

  it('gets one database back under another name, and keeps the others', async () => {
    const { at, backup, committed, moves, assertBack } = busy();
    const only = `${dump}/${name}`;
    const startedAt = () => at.machine.engine.docker('inspect', '-f', '{{.State.StartedAt}}', DB);
    const before = await startedAt();
    await at.restore(backup, '--only', only, '--rename', `${only}=${otherName}`);
    if (!databaseTypeOf(server).dumpsOwnFiles) assert.equal(await startedAt(), before);
    await assertBack();
    assert.ok((await moves(otherName)) >= committed);
    assert.equal(await ask(at, server, server.hasTable), '1');
    assert.equal(await ask(at, server, server.hasTable, otherName), '0');
  });
}

/** Returns a script that overwrites the middle of each file. @param files a pattern of the shell */
export function overwrite(files: string): string {
  const garbage = `yes garbage | dd of="$file" bs=1 conv=notrunc`;
  return `for file in ${files}; do size=$(stat -c %s "$file"); ${garbage} seek=$((size / 3)) count=$((size / 3)); done`;
}
