import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createReadStream, openSync } from 'node:fs';
import { readdir, readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { z } from 'zod';
import { type RunningConsul, startConsul } from '../../programs/consul/server';
import { temporaryFolder } from '../../programs/folders';
import { swarmArchive, tarWith } from '../../support/snapshots/swarm';
import { outputSchemas } from './support/outputSchemas';
import { CliWorkspace } from './support/cliWorkspace';

const MASTER = 'the-master-token-of-this-test';
const difference = z.strictObject({
  change: z.enum(['added', 'removed', 'changed']),
  path: z.string(),
  kind: z.string(),
});

describe('Browsing a backup from the command line', function () {
  this.timeout(300_000);
  let consul: RunningConsul;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;
  let id: string;
  let file: string;
  let created: string;

  const put = async (key: string, value: string | Buffer) => {
    const Value = Buffer.from(value).toString('base64');
    const body = JSON.stringify([{ KV: { Verb: 'set', Key: key, Value } }]);
    assert.equal((await consul.request('PUT', '/v1/txn', { body })).status, 200);
  };

  before(async () => {
    consul = await startConsul({ acl: { masterToken: MASTER } });
    folder = await temporaryFolder('contents');
    at = new CliWorkspace(folder.path, { TOKEN: MASTER, PASS: 'open sesame' });
    await at.configure({
      prod: {
        system: 'consul',
        address: consul.address,
        token: { env: 'TOKEN' },
        encryption: { passphrase: { env: 'PASS' } },
      },
    });
    await put('app/limits', '{"burst":50}');
    await put('app/limits/', 'beside it');
    await put('app/bytes', Buffer.of(0, 0xff, 10));
    await put('evil\x1b]0;title\x07\nkey', 'x');
    const { backup } = outputSchemas.create.parse(await at.json(['backup', 'prod']));
    id = backup.manifest.id;
    file = backup.path;
    created = backup.manifest.created;
  });
  after(async () => {
    await consul.stop();
    await folder.remove();
  });

  it('lists folders, and escapes terminal control characters in key names', async () => {
    const top = await at.run(['ls', id]);
    assert.match(top.out, /^PATH +KIND +CONTAINS\nacl\/ +folder +\d+ entries\n/);
    const keys = await at.run(['ls', id, 'kv']);
    assert.match(keys.out, /^kv\/evil%1B\]0;title%07%0Akey +key +1 B$/m);
    const { entries } = z
      .strictObject({
        source: z.object({ backupId: z.literal(id) }),
        path: z.literal('kv/app/'),
        entries: z.array(z.unknown()),
      })
      .parse(await at.json(['ls', id, 'kv/app/']));
    assert.deepEqual(entries, [
      { path: 'kv/app/bytes', kind: 'key', size: 3 },
      { path: 'kv/app/limits', kind: 'key', size: 12 },
      { path: 'kv/app/limits/', kind: 'folder', things: 1, size: 9 },
    ]);
    const none = await at.run(['ls', id, 'kv/nope/']);
    assert.equal(none.code, 2);
    assert.match(none.err, /\[contents\.notThere\]/);
  });

  it('says the same in each command about a snapshot that a browser has unpacked', async () => {
    const download = join(folder.path, 'download.snap');
    await writeFile(download, gunzipSync((await consul.request('GET', '/v1/snapshot')).body));
    const restoring = ['--to', 'prod', '--dry-run'];
    for (const command of [['verify'], ['show'], ['ls'], ['restore', ...restoring]]) {
      const { out, err } = await at.run([...command, download]);
      assert.match(out + err, /Compress it again with "gzip FILE"/, command[0]);
    }
    execFileSync('gzip', [download]);
    await at.json(['restore', `${download}.gz`, ...restoring]);
  });

  it('shows the contents of a backup on request, and those of any other file at once', async () => {
    const outside = join(folder.path, 'outside.snap.gpg');
    await writeFile(outside, await readFile(file));
    const key = ['--passphrase-env', 'PASS'];
    // The time of the verification differs between two runs.
    const summary = async (...args: string[]) => ({
      ...((await at.json(args)) as object),
      verification: undefined,
    });
    assert.deepEqual(
      await summary('show', outside, ...key),
      await summary('show', outside, '--contents', ...key),
    );
    assert.deepEqual(await at.json(['show', file]), await at.json(['show', id]));
  });

  it('uses the backup of a time instead of an ID', async () => {
    const { out, err } = await at.run(['cat', 'kv/app/limits', '--at', created]);
    assert.equal(out, '{"burst":50}');
    assert.match(err, new RegExp(`^Using backup ${id} of "prod" from `));
    const { same, usedBackups } = z
      .object({ same: z.boolean(), usedBackups: z.array(z.object({ id: z.string() })) })
      .parse(await at.json(['diff', 'prod', '--at', created, '--at', created]));
    assert.deepEqual([same, usedBackups], [true, [{ id }, { id }]]);
  });

  it('prints a value byte for byte, and a token without its secret', async () => {
    assert.equal((await at.run(['cat', id, 'kv/app/limits'])).out, '{"burst":50}');
    assert.equal((await at.run(['cat', id, 'kv/app/limits/'])).out, 'beside it');
    const read = z
      .object({ kind: z.literal('key'), form: z.literal('binary'), base64: z.string() })
      .parse(await at.json(['cat', id, 'kv/app/bytes']));
    assert.equal(read.base64, 'AP8K');
    const { found } = z
      .object({ found: z.array(z.object({ path: z.string(), by: z.string() })) })
      .parse(await at.json(['find', id, 'Master Token']));
    const [token] = found;
    assert.ok(token?.by === 'value' && token.path.startsWith('acl/token/'));
    const masked = await at.run(['cat', id, token.path]);
    assert.match(masked.out, /"SecretID": "\*+"/);
    const shown = await at.run(['cat', id, token.path, '--show-secrets']);
    assert.match(shown.out, new RegExp(`"SecretID": "${MASTER}"`));
    assert.equal((await at.run(['find', id, MASTER])).out, '');
  });

  it('reports a full disk when it exports keys', async () => {
    const { code, err } = await at.start(['cat', id, 'kv/app/', '--export'], {
      stdio: ['ignore', openSync('/dev/full', 'w'), 'pipe'],
    }).result;
    assert.equal(code, 1, err);
    assert.match(err, /The output is incomplete/);
  });

  it('exports keys as Consul’s own tool does', async () => {
    const env = { CONSUL_HTTP_ADDR: consul.address, CONSUL_HTTP_TOKEN: MASTER };
    const theirs = execFileSync(consul.program, ['kv', 'export', 'app/'], { env });
    const { out } = await at.run(['cat', id, 'kv/app/', '--export']);
    assert.equal(out.trim(), theirs.toString().trim());
    const { code, err } = await at.run(['cat', id, 'acl', '--export']);
    assert.equal(code, 2);
    assert.match(err, /core\.unsupported/);
  });

  it('prints a folder as text or JSON, with secrets masked', async () => {
    await put('share/db/password', 'hunter2');
    await put('share/db/url', 'postgres://db');
    const { backup } = outputSchemas.create.parse(await at.json(['backup', 'prod']));
    const shared = [backup.manifest.id, 'kv/share', '--all'];
    assert.equal(
      (await at.run(['cat', ...shared])).out,
      '==> kv/share/db/password <==\n********\n\n==> kv/share/db/url <==\npostgres://db\n',
    );
    const { things } = z
      .object({ things: z.array(z.object({ path: z.string(), text: z.string() })) })
      .parse(await at.json(['cat', ...shared, '--show-secrets']));
    assert.deepEqual(things[0], { path: 'kv/share/db/password', text: 'hunter2' });
    const piped = await at.run(['cat', backup.manifest.id, 'kv/share/db/password']);
    assert.equal(piped.out, 'hunter2', 'a script gets the value of the key that it names');
    const find = ['find', backup.manifest.id, 'hunter2'];
    assert.doesNotMatch((await at.run(find)).out, /password/);
    assert.match((await at.run([...find, '--show-secrets'])).out, /kv\/share\/db\/password/);
    const all = await at.run(['cat', backup.manifest.id, '--all']);
    assert.match(all.out, /^==> acl\/token\//m);
    assert.ok(!all.out.includes(MASTER) && !all.out.includes('hunter2'));
  });

  it('shows when a key was changed and deleted, across all backups', async () => {
    await put('app/limits', '{"burst":60}');
    const second = outputSchemas.create.parse(await at.json(['backup', 'prod'])).backup.manifest.id;
    await consul.request('DELETE', '/v1/kv/app/limits');
    const third = outputSchemas.create.parse(await at.json(['backup', 'prod'])).backup.manifest.id;
    const { versions } = z
      .object({
        versions: z.array(
          z.object({ change: z.string(), id: z.string(), size: z.number().optional() }),
        ),
        unread: z.array(z.unknown()).length(0),
      })
      .parse(await at.json(['history', 'prod', 'kv/app/limits']));
    assert.deepEqual(versions, [
      { change: 'added', id, size: 12 },
      { change: 'changed', id: second, size: 12 },
      { change: 'removed', id: third },
    ]);
    const told = await at.run(['history', 'prod', 'kv/app/limits', '--patch']);
    assert.match(told.out, /^- {2}"burst": 50\n\+ {2}"burst": 60$/m);
    const patch = await at.run(['diff', id, second, '--patch']);
    assert.match(patch.out, /^~ kv\/app\/limits\n.*^- {2}"burst": 50\n\+ {2}"burst": 60$/ms);
    assert.match(
      (await at.run(['diff', second, '--patch'])).out,
      /^- kv\/app\/limits\n.*^- {2}"burst": 60$/ms,
    );
    const locked = await at.run(['history', 'prod', 'kv/app/limits'], { PASS: 'not this one' });
    assert.match(locked.err, /\[openpgp\.wrongPassphrase\]/);
    assert.notEqual(locked.code, 0);
    const never = await at.run(['history', 'prod', 'kv/never']);
    assert.equal(never.code, 2);
    assert.match(never.err, /contents\.notThere/);
  });

  it('reads an encrypted file from standard input, and leaves nothing of it behind', async () => {
    const running = at.start(['find', '-', 'BURST', '--passphrase-env', 'PASS'], {
      stdio: ['pipe', 'pipe', 'pipe'],
    });
    assert.ok(running.child.stdin);
    createReadStream(file).pipe(running.child.stdin);
    const { code, out, err } = await running.result;
    assert.deepEqual(
      { code, out, err },
      {
        code: 0,
        out: 'kv/app/limits\n',
        err: 'Not searched: masked secrets in 3 objects. To search them, add --show-secrets.\n',
      },
    );
    const closed = at.start(['ls', '-'], { stdio: ['pipe', 'pipe', 'pipe'] });
    assert.ok(closed.child.stdin);
    createReadStream(file).pipe(closed.child.stdin);
    assert.match((await closed.result).err, /\[core\.needsPassphrase\]/);
    const seen = at.start(['show', '-', '--contents', '--json', '--passphrase-env', 'PASS'], {
      stdio: ['pipe', 'pipe', 'pipe'],
    });
    assert.ok(seen.child.stdin);
    createReadStream(file).pipe(seen.child.stdin);
    const { storedBytes } = JSON.parse((await seen.result).out) as { storedBytes: number };
    assert.equal(storedBytes, (await stat(file)).size);
    assert.deepEqual(await readdir(join(at.folder, 'home', 'state', 'scratch')), []);
  });

  it('restores a backup from a pipe, and verifies it first', async () => {
    await put('app/limits', 'changed');
    const piped = (from: string) =>
      execFileSync(
        'sh',
        [
          '-ec',
          `"$0" "$1" ${from} | "$0" "$1" restore - --to prod --yes --passphrase-env PASS`,
          process.execPath,
          at.script,
        ],
        { cwd: folder.path, env: at.environment(), stdio: 'pipe' },
      ).toString();
    assert.match(piped(`export ${id} -`), /Restored "prod" from/);
    const { body } = await consul.request('GET', '/v1/kv/app/limits?raw');
    assert.equal(String(body), '{"burst":50}');
    assert.throws(
      () => piped(`export ${id} - | head -c 1000`),
      /from standard input.*\n.*ends too early/,
    );
  });

  it('finds a text in the files of a volume, and reports what was not searched', async () => {
    const tar = await tarWith([
      { name: './etc/app.conf', content: 'url=postgres://db' },
      { name: './lib/data', content: Buffer.from('\0postgres://db') },
    ]);
    const archive = join(at.folder, 'shop.swarm.tar');
    await writeFile(archive, await swarmArchive({ volumes: [{ node: 'n', name: 'v', tar }] }));
    const found = await at.run(['find', archive, 'postgres://']);
    assert.equal(found.out, 'volume/n/v/etc/app.conf\n');
    assert.equal(found.err, 'Not searched: 1 binary file.\n');
    const { left } = z
      .object({ found: z.array(z.unknown()).length(0), left: z.unknown() })
      .parse(await at.json(['find', archive, 'nowhere']));
    assert.deepEqual(left, { binary: 1, large: 0 });
  });

  it('refuses a damaged file as inspect does', async () => {
    const bytes = await readFile(file);
    const cut = join(at.folder, 'cut.snap.gpg');
    await writeFile(cut, bytes.subarray(0, -40));
    const inspected = await at.run(['show', cut, '--contents', '--passphrase-env', 'PASS']);
    const listed = await at.run(['ls', cut, '--passphrase-env', 'PASS']);
    assert.equal(listed.out, '');
    assert.equal(listed.code, inspected.code);
    assert.equal(listed.err, inspected.err);
  });

  it('compares with the cluster now, and with another backup', async () => {
    const same = await at.run(['diff', id, id]);
    assert.equal(same.code, 0);
    await put('app/limits', '{"burst":60}');
    await put('app/new', '');
    const now = await at.run(['diff', id]);
    assert.equal(now.code, 1);
    assert.match(now.out, /^~ kv\/app\/limits\n\+ kv\/app\/new$/m);
    assert.match(now.err, /1 key added, 1 key changed.*\[cli\.different\]/);
    const only = (path: string) => at.run(['diff', id, '--only', path]);
    const limits = await only('kv/app/limits');
    assert.match(limits.out, /^~ kv\/app\/limits\n.*^\+ {2}"burst": 60$/ms);
    assert.doesNotMatch(limits.out, /kv\/app\/new/);
    assert.equal((await only('kv/app/')).out, '~ kv/app/limits\n+ kv/app/new\n');
    assert.equal((await only('kv/app/bytes')).code, 0);
    assert.match((await only('kv/app/limit')).err, /\[contents\.notThere\]/);
    const later = await at.run(['backup', 'prod', '-q']);
    const { code, out } = await at.run(['diff', later.out.trim(), id, '--json']);
    assert.equal(code, 1);
    const { differences, counts } = z
      .strictObject({
        before: z.object({ backupId: z.string() }),
        after: z.object({ backupId: z.literal(id) }),
        same: z.literal(false),
        counts: z.record(z.string(), z.record(difference.shape.change, z.number())),
        differences: z.array(difference),
      })
      .parse(JSON.parse(out));
    assert.deepEqual(counts['key'], { added: 0, removed: 1, changed: 1 });
    assert.deepEqual(
      differences.filter(({ kind }) => kind === 'key'),
      [
        { change: 'changed', path: 'kv/app/limits', kind: 'key' },
        { change: 'removed', path: 'kv/app/new', kind: 'key' },
      ],
    );
  });
});
