import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { chmod, copyFile, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { createOperations, type Operations } from '../../../src/runtime/operations';
import { backupFolderOptions } from '../../../src/runtime/storage/backupFolderOptions';
import type { Manifest, Verification } from '../../../src/core/model/model';
import type { RunContext, SnapshotReport } from '../../../src/core/ports';
import { ensureGpg } from '../../programs/tools/gpg';
import { openBackupFolder } from '../../../src/backupFolder/backupFolder';
import type { UcpCertificate, UcpRule, UcpVolume } from '../../../src/systems/ucp/archive/layout';
import { smallCluster, swarmArchive, tarWith } from '../../support/snapshots/swarm';
import { ucpArchive, ucpMembers } from '../../support/snapshots/ucp';
import { encryptBytes, passphrase } from '../../unit/openpgp/fixtures';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { createTestFolders, silentLog, type TestFolders } from '../operations/support';

const exec = promisify(execFile);

/** The output of "show --contents --json" for a UCP backup. */
interface UcpDocument {
  product: { id: string; title: string };
  encryption: { kind: string };
  verification: Verification;
  report: SnapshotReport;
  manifest?: Manifest;
  volumes: UcpVolume[];
  certificates: UcpCertificate[];
  rule: UcpRule;
}

describe('UCP and MKE backup files', function () {
  this.timeout(300_000);
  let place: TestFolders;
  let home: string;
  let operations: Operations;
  let archive: Buffer;
  /** By name: the same backup, stored in each way. */
  const stored = new Map<string, Buffer>();
  const context: RunContext = {
    signal: new AbortController().signal,
    progress: () => undefined,
    log: silentLog,
    clock: { now: () => new Date() },
  };
  const write = async (name: string, bytes: Buffer): Promise<string> => {
    const path = join(place.folder, name);
    await writeFile(path, bytes);
    return path;
  };
  const openPath = async (path: string, decryption = {}) => {
    const request = { source: { kind: 'file', path }, decryption } as const;
    const { document, error } = await operations.inspect(request, context);
    return { ...(document as UcpDocument), error };
  };
  const open = async (name: string, bytes: Buffer, decryption = {}) =>
    openPath(await write(name, bytes), decryption);

  before(async () => {
    place = await createTestFolders();
    operations = createOperations({
      activities: place.activities,
      state: join(place.folder, 'state'),
      by: 'test',
      env: {},
    });
    archive = await ucpArchive();
    const gpg = await ensureGpg();
    home = await mkdtemp(join(tmpdir(), 'gpg-'));
    await chmod(home, 0o700);
    await writeFile(join(home, 'pass'), passphrase);
    const plain = await write('plain', archive);
    const sealed = join(place.folder, 'sealed');
    // Like UCP: a symmetric message without compression.
    await exec(
      gpg,
      ['--batch', '--yes', '--quiet', '--pinentry-mode', 'loopback', '--passphrase-file']
        .concat(join(home, 'pass'), '--s2k-count', '65536', '-z', '0')
        .concat('--output', sealed, '--symmetric', plain),
      { env: { ...process.env, GNUPGHOME: home } },
    );
    stored.set('plain.tar', archive);
    stored.set('noending', archive);
    stored.set('by-gpg.tar', await readFile(sealed));
    stored.set('by-us.tar.gpg', await encryptBytes(archive));
    stored.set('sealed', await readFile(sealed));
  });
  after(async () => {
    const env = { ...process.env, GNUPGHOME: home };
    await exec('gpgconf', ['--kill', 'all'], { env }).catch(() => undefined);
    await rm(home, { recursive: true, force: true, maxRetries: 5, retryDelay: 100 });
    await place.remove();
  });

  it('show the same contents, however they are stored', async () => {
    const plain = await open('plain.tar', archive);
    assert.equal(plain.error, undefined);
    assert.equal(plain.verification.result, 'ok');
    assert.equal(plain.volumes.length, 12);
    assert.equal(plain.certificates.length, 14);
    assert.equal(plain.rule.holds, true);
    assert.equal(plain.manifest, undefined);
    assert.equal(plain.product.title, 'UCP or MKE backup');
    const { report, volumes, certificates, rule } = plain;
    for (const [name, bytes] of stored) {
      const opened = await open(name, bytes, { passphrase });
      assert.equal(opened.encryption.kind, bytes === archive ? 'none' : 'passphrase', name);
      assert.deepEqual(
        [opened.report, opened.volumes, opened.certificates, opened.rule],
        [report, volumes, certificates, rule],
        name,
      );
    }
  });

  it('show the readable part and the error if they are damaged', async () => {
    const half = archive.length >> 1;
    const cut = await open('cut.tar', archive.subarray(0, half - (half % 512)));
    assert.equal(cut.error?.code, 'snapshot.truncated');
    assert.equal(cut.verification.result, 'damaged');
    assert.equal(cut.volumes.filter(({ whole }) => !whole).length, 1);
    assert.ok(cut.certificates.length > 0);
    const source = { kind: 'file', path: join(place.folder, 'cut.tar') } as const;
    const request = { source, decryption: {}, damaged: true };
    const session = await operations.contentsOpen(request, context);
    const { entries } = await operations.contentsList({ session, path: '', limit: 99 }, context);
    assert.equal(entries.length, cut.volumes.length);
    await operations.contentsClose({ session }, context);
    const sealed = stored.get('by-gpg.tar') ?? Buffer.alloc(0);
    const cutSealed = await open('cut.tar', sealed.subarray(0, -700), { passphrase });
    assert.equal(cutSealed.error?.code, 'openpgp.damaged');
    await assert.rejects(open('x.tar', sealed, { passphrase: 'wrong' }), {
      code: 'openpgp.wrongPassphrase',
    });
    await assert.rejects(open('x.tar', sealed), { code: 'core.needsPassphrase' });
    const swarm = await open('x.ucp.tar', await swarmArchive(await smallCluster()));
    assert.equal(swarm.product.id, 'swarm');
  });

  it('are verified whatever their file name is', async () => {
    for (const [name, bytes] of stored) {
      const path = await write(name, bytes);
      const source = { kind: 'file' as const, path };
      const result = await operations.verify({ source, decryption: { passphrase } }, context);
      assert.equal(result.error, undefined, name);
      assert.equal(result.report.format, 'ucp', name);
    }
  });

  it('are imported from the backup folder, and other files are ignored', async () => {
    const folder = join(place.backupFolder, 'prod');
    await mkdir(folder, { recursive: true });
    for (const [name, bytes] of stored) await writeFile(join(folder, name), bytes);
    const other = await tarWith([{ name: 'etc/hosts', content: 'x' }]);
    for (const name of ['other.tar', 'note']) await writeFile(join(folder, name), other);
    await copyFile(join(folder, 'sealed'), join(folder, 'mail.txt.gpg'));
    // Waits, because a file that just changed may still be being copied.
    await sleep(2_500);
    const clusters = [{ name: 'prod', system: 'ucp' }];
    const { adopted } = await operations.cleanUpBackupFolder(
      { backupFolder: place.backupFolder, clusters },
      context,
    );
    assert.equal(adopted.length, stored.size);
    const backups = await openBackupFolder(
      backupFolderOptions(place.backupFolder, silentLog),
    ).list();
    const shown = backups.map(({ manifest: m }) =>
      [m.file, m.format, m.system.kind, m.encryption.kind, m.verification?.result].join(' '),
    );
    const expected = [...stored].map(
      ([name, bytes]) => `${name} ucp ucp ${bytes === archive ? 'none ok' : 'passphrase '}`,
    );
    assert.deepEqual(shown.sort(), expected.sort());
    // A backup folder's file that is opened by path uses the manifest next to it.
    const path = join(folder, 'plain.tar');
    const { manifest } = await openPath(path);
    assert.deepEqual([manifest?.cluster, manifest?.origin.kind], ['prod', 'adopted']);
    await writeFile(path, Buffer.concat([archive, Buffer.alloc(512)]));
    assert.equal((await openPath(path)).error?.code, 'verify.storedSize');
  });

  it('take product, version and origin from the manifest', async () => {
    const backupFolder = join(place.folder, 'kept');
    const path = join(backupFolder, 'prod', 'a.ucp.tar');
    await mkdir(join(backupFolder, 'prod'), { recursive: true });
    await writeFile(path, archive);
    await sleep(2_500);
    await operations.cleanUpBackupFolder(
      { backupFolder, clusters: [{ name: 'prod', system: 'ucp' }] },
      context,
    );
    const beside = `${path}.manifest.json`;
    const told = {
      ...(JSON.parse(await readFile(beside, 'utf8')) as object),
      system: { kind: 'ucp', version: '3.2.5' },
      origin: { kind: 'manual' },
      source: { node: 'manager1' },
      label: 'nightly',
    };
    await writeFile(beside, JSON.stringify(told));
    const opened = await openPath(path);
    assert.equal(opened.product.title, 'Docker UCP 3.2.5');
    assert.deepEqual(opened.manifest?.source, { node: 'manager1' });
    assert.equal(opened.manifest.label, 'nightly');
    const { out } = await new CliWorkspace(place.folder).run(['show', path, '--contents']);
    assert.match(out, /Product +Docker UCP 3\.2\.5\n/);
    assert.match(out, /Made on manager +manager1\n/);
    assert.match(out, /Label +nightly\n/);
    // A manifest of another file is ignored.
    await writeFile(beside, JSON.stringify({ ...told, file: 'b.ucp.tar' }));
    assert.equal((await openPath(path)).product.title, 'UCP or MKE backup');
  });

  it('need little memory even with 100,000 files', async () => {
    const child = join(__dirname, '../../support/snapshots/ucpChild.js');
    const files = 100_000;
    const bytes = 300 << 20;
    const { stdout } = await exec(process.execPath, [child, String(files), String(bytes)]);
    const told = JSON.parse(stdout) as {
      counts: Record<string, number>;
      checkGrewMiB: number;
    };
    const some = ucpMembers().filter(({ type }) => type === undefined).length;
    assert.equal(told.counts['File'], files + some + 1);
    assert.equal(told.counts['Certificate'], 1014);
    assert.ok(told.checkGrewMiB < 60, stdout);
  });

  describe('on the command line', () => {
    let at: CliWorkspace;
    before(async () => {
      at = new CliWorkspace(place.folder, { PW: passphrase });
      for (const [name, bytes] of stored) await write(name, bytes);
    });

    it('are printed as text and as JSON, encrypted or not', async () => {
      for (const name of stored.keys()) {
        const { code, out, err } = await at.run(
          ['show', `./${name}`, '--contents'].concat('--passphrase-env', 'PW'),
        );
        assert.equal(code, 0, `${name}: ${err}`);
        for (const shown of [
          /Product +Unknown: not in the archive\n/,
          /Contents +12 volumes, \d+ files, /,
          /UCP 3\.2 and later, and for MKE[^]*server key.* Holds +there\n.*folders +Holds +\d+$/m,
          /^ucp-controller-server-certs +3 +1\.\d+ kB$/m,
          /^OU=ucp, CN=ucp\.example\.org;.*cert\.pem +ucp\.example\.org; manager1; 10\.0\.0\.1.* Valid for \d+ years; 2044-01-01 00:00:00 UTC$/m,
          /auth-api.* Expired \d+ (months|years) ago; 2025-05-01 00:00:00 UTC$/m,
        ]) {
          assert.match(out, shown, name);
        }
        assert.ok(!out.includes('PRIVATE KEY'));
      }
      for (const flags of [['--json'], ['--format', 'json']]) {
        const { code, out } = await at.run(['show', './plain.tar', '--contents', ...flags]);
        assert.equal(code, 0);
        const document = JSON.parse(out) as {
          product: { id: string };
          volumes: { name: string; whole: boolean }[];
          certificates: { path: string; notAfter: string }[];
          rule: { holds: boolean };
        };
        assert.equal(document.product.id, 'ucp');
        assert.equal(document.volumes.length, 12);
        assert.equal(document.certificates[0]?.notAfter, '2025-05-01T00:00:00.000Z');
        assert.equal(document.rule.holds, true);
      }
    });

    it('fail with an error code and a next step if they are invalid', async () => {
      await write('cut.tar', archive.subarray(0, 20_000));
      await write('few.tar', await tarWith(ucpMembers().slice(0, 9)));
      await write('not.ucp.tar', await tarWith([{ name: 'etc/hosts', content: 'x' }]));
      await write('text.ucp.tar', Buffer.from('not a tar at all\n'.repeat(99)));
      const cases: [string, string[], number, string, RegExp][] = [
        ['cut short', ['./cut.tar'], 3, 'snapshot.truncated', /Incomplete\n +What can still/],
        ['unsound', ['./few.tar'], 3, 'snapshot.ucpUnsound', /Fails[^]*not usable/],
        ['another tar', ['./not.ucp.tar'], 3, 'snapshot.notUcp', /Not a supported backup/],
        ['no tar', ['./text.ucp.tar'], 3, 'snapshot.notUcp', /Not a supported backup/],
        ['keys', ['./plain.tar', '--kvdetails'], 2, 'cli.usage', /^$/],
        [
          'a wrong passphrase',
          ['./by-gpg.tar', '--passphrase-env', 'WRONG'],
          ...([3, 'openpgp.wrongPassphrase', /^$/] as const),
        ],
        ['no passphrase', ['./by-gpg.tar'], 3, 'core.needsPassphrase', /^$/],
      ];
      for (const [what, args, exit, code, shown] of cases) {
        const result = await at.run(['show', ...args, '--contents'], { WRONG: 'not this one' });
        assert.ok(result.err.includes(`[${code}]`), `${what}: ${result.err}`);
        assert.equal(result.code, exit, `${what}: ${result.err}`);
        assert.match(result.out, shown, what);
        assert.match(result.err, /Next: \S/, what);
      }
    });
  });
});
