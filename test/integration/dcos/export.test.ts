import assert from 'node:assert/strict';
import { copyFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { temporaryFolder } from '../../programs/folders';
import type { DcosMock } from '../../mocks/dcos/contract';
import { startDcosMock } from '../../mocks/dcos/server';
import { CliWorkspace } from '../cli/support/cliWorkspace';

interface Listed {
  id: string;
  path: string;
  manifest: {
    format: string;
    mode: string;
    counts: Record<string, number>;
    notes?: string[];
    source?: Record<string, string>;
    system: { kind: string; version?: string };
  };
}

describe('DC/OS: the Marathon export on the command line', function () {
  this.timeout(120_000);
  let mockServer: DcosMock;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;

  beforeEach(async () => {
    mockServer = await startDcosMock({ embedsAll: true });
    folder = await temporaryFolder('dcos-export');
    const { address, admin, viewer } = mockServer;
    at = new CliWorkspace(folder.path, {
      PASSWORD: admin.password,
      VIEWER: viewer.password,
      PHRASE: 'a phrase of the test',
    });
    const entry = { system: 'dcos', address };
    const asAdmin = { ...entry, user: admin.user, password: { env: 'PASSWORD' } };
    await at.configure({
      prod: asAdmin,
      sealed: { ...asAdmin, encryption: { passphrase: { env: 'PHRASE' } } },
      blind: { ...entry, user: viewer.user, password: { env: 'VIEWER' } },
    });
  });
  afterEach(async () => {
    assert.deepEqual(mockServer.schemaViolations, []);
    await Promise.all([mockServer.close(), folder.remove()]);
  });

  const make = async (cluster: string): Promise<Listed> => {
    const made = await at.run(['backup', cluster, '--mode', 'export', '--json']);
    assert.equal(made.code, 0, made.err);
    const { backups } = (await at.json(['list', cluster])) as { backups: Listed[] };
    const [newest] = backups;
    assert.ok(newest);
    return newest;
  };
  const compare = (source: string, path = 'marathonApp//shop/web', cluster = 'prod') =>
    at.run(['diff', source, '--only', path, '--to', cluster]);

  it('contains the definitions without the fields that Marathon adds, and restarts nothing', async () => {
    const { path, manifest } = await make('prod');
    const text = await readFile(path, 'utf8');
    const { groups, ...about } = JSON.parse(text) as Record<string, unknown>;
    for (const added of ['tasks', 'versionInfo', 'lastTaskFailure', 'deployments', 'readiness']) {
      assert.ok(!JSON.stringify(groups).includes(`"${added}`), added);
    }
    assert.ok(!/"version":/.test(JSON.stringify(groups)));
    assert.match(text, /"image": "shop\/web:1\.4\.2"/);
    assert.equal(about['address'], mockServer.address);
    assert.equal(about['dcosVersion'], '2.1.0');
    assert.equal(manifest.format, 'marathon');
    assert.equal(manifest.mode, 'export');
    assert.equal(manifest.system.version, '2.1.0');
    assert.deepEqual(manifest.counts, { Group: 3, App: 4, Pod: 1 });
    assert.match(manifest.notes?.join(' ') ?? '', /not a backup.*secrets/);
    const everything = text + (await readFile(`${path}.json`, 'utf8').catch(() => ''));
    assert.ok(!everything.includes(mockServer.admin.password));
    assert.ok(
      mockServer.requests.every(({ method, path: of }) => method === 'GET' || /login$/.test(of)),
    );
  });

  it('equals the cluster until the cluster is changed', async () => {
    const { path, manifest: _manifest } = await make('prod');
    const web = mockServer.groups.groups?.[0]?.apps?.[0];
    assert.ok(web);
    assert.equal((await at.run(['diff', path])).code, 0);
    web['instances'] = 7;
    const changed = await at.run(['diff', path]);
    assert.match(changed.out, /^~ .*shop\/web\n$/, changed.err);
    const { code, out } = await compare(path);
    assert.equal(code, 1);
    const lines = out.split('\n').filter((line) => /^[-+] /.test(line));
    assert.deepEqual(
      lines.map((line) => line.replace(/\s+/g, ' ')),
      ['- "instances": 3,', '+ "instances": 7,'],
    );
    const untouched = await compare(path, 'marathonPod//shop/cache');
    assert.equal(untouched.code, 0, untouched.out);

    mockServer.groups.groups = [];
    const gone = await compare(path);
    assert.equal(gone.code, 1);
    assert.match(gone.out, /^- marathonApp\/\/shop\/web$/m);
    const unknown = await compare(path, 'marathonApp//nowhere');
    assert.equal(unknown.code, 2, unknown.err);
  });

  it('is verified, inspected, and never restored', async () => {
    const { path } = await make('prod');
    const verified = await at.run(['verify', path]);
    assert.equal(verified.code, 0, verified.err);
    const inspected = await at.run(['show', path, '--contents']);
    assert.equal(inspected.code, 0, inspected.err);
    assert.match(inspected.out, /not a backup/);
    assert.match(inspected.out, /App +\/shop\/web +marathonApp\/\/shop\/web/);
    const copy = join(folder.path, 'somewhere.txt');
    await copyFile(path, copy);
    const told = (await at.json(['show', copy, '--contents'])) as { items: { id: string }[] };
    assert.equal(told.items[0]?.id, 'marathonGroup//');
    assert.equal((await compare(copy)).code, 0);

    const text = await readFile(path, 'utf8');
    await writeFile(copy, text.slice(0, -100));
    const cut = await at.run(['show', copy, '--contents']);
    assert.equal(cut.code, 3);
    assert.match(cut.err, /snapshot\.truncated/);
    await writeFile(copy, text.replace('"instances": 3', '"instances": 4'));
    const damaged = await compare(copy);
    assert.equal(damaged.code, 3);
    assert.match(damaged.err, /snapshot\.badChecksum/);
    assert.equal((await at.run(['verify', copy])).code, 3);
  });

  it('is encrypted like a backup, and is decrypted for a comparison', async () => {
    const { path } = await make('sealed');
    assert.match(path, /\.marathon\.json\.gpg$/);
    assert.ok(!(await readFile(path)).includes('shop/web'));
    const same = await compare(path, undefined, 'sealed');
    assert.equal(same.code, 0, same.err);
    const inspected = await at.run(['show', path, '--contents']);
    assert.match(inspected.out, /marathonApp\/\/shop\/web/, inspected.err);
  });

  it('has its apps listed by "ls --live", with the number of running tasks', async () => {
    const { out } = await at.run(['ls', 'prod', '--live']);
    assert.match(out, /marathonApp\/\/shop\/web/);
    assert.match(out, /3 of 3 running/);
  });

  it('fails with the reason if Marathon denies access or responds in an unknown format', async () => {
    const denied = await at.run(['backup', 'blind', '--mode', 'export']);
    assert.equal(denied.code, 3, denied.err);
    assert.match(denied.err, /dcos:adminrouter:service:marathon/);
    const fault = (body: string) =>
      mockServer.injectFault({ kind: 'answer', status: 200, body }, { line: /\/v2\/groups/ });
    fault(`{"id":"/","apps":${'['.repeat(5000)}${']'.repeat(5000)}}`);
    const deep = await at.run(['backup', 'prod', '--mode', 'export']);
    assert.equal(deep.code, 1, deep.err);
    assert.match(deep.err, /nested/);
    mockServer.injectFault(undefined);
    fault('{"id":"/","apps":[{"no":"id"}]}');
    const other = await at.run(['backup', 'prod', '--mode', 'export']);
    assert.match(other.err, /unknown format/);
    mockServer.injectFault(undefined);
    mockServer.injectFault({ kind: 'cut', when: 'inBody' }, { line: /\/v2\/groups/, times: 1 });
    await make('prod');
  });
});
