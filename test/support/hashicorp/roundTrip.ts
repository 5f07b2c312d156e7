import assert from 'node:assert/strict';
import { mkdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { BackupFile } from '../../../src/core/model/model';
import type { SnapshotReport } from '../../../src/core/ports';
import { CliWorkspace } from '../../integration/cli/support/cliWorkspace';
import type { Members } from '../../programs/hashicorp/members';
import { run } from '../../programs/processes';
import { ensureGpg } from '../../programs/tools/gpg';
import { entryFor } from './entry';

type Cluster = Members & { waitForLeader: () => Promise<number> };

export interface RoundTripSubject {
  system: 'nomad' | 'vault';
  /** Starts three servers with TLS and ACLs. */
  start: () => Promise<Cluster>;
  /** The vendor's command before `save`, `inspect` and `restore`. */
  snapshotCommand: readonly string[];
  /** Stores one value in the cluster. */
  write: (cluster: Cluster, value: string) => Promise<unknown>;
  read: (cluster: Cluster, server: number) => Promise<string>;
}

/** Tests the main path through the command line, and the exchange of files with the vendor's. */
export function roundTrip({ system, start, snapshotCommand, write, read }: RoundTripSubject): void {
  let cluster: Cluster;
  let at: CliWorkspace;
  let backup: BackupFile;
  let stop: (() => Promise<void>) | undefined;

  const vendor = async (...args: string[]) =>
    cluster.cli([...snapshotCommand, ...args], { server: await cluster.waitForLeader() });
  const vendorsIndex = async (file: string) =>
    Number(/Index\W+(\d+)/.exec(await vendor('inspect', file))?.[1]);
  const backups = async () => ((await at.json(['list'])) as { backups: BackupFile[] }).backups;
  const copyOf = ({ manifest }: BackupFile) => join(at.folder, 'copies', 'prod', manifest.file);

  async function ours(...args: string[]): Promise<string> {
    const { code, out, err } = await at.run(args);
    assert.equal(code, 0, out + err);
    for (const secret of Object.values(at.env)) assert.ok(!(out + err).includes(secret));
    return out + err;
  }

  async function waitUntilAllHave(value: string): Promise<void> {
    await cluster.until(`each server to answer "${value}"`, async () => {
      const values = await Promise.all([0, 1, 2].map((server) => read(cluster, server)));
      assert.deepEqual(values, [value, value, value]);
      return true;
    });
  }

  async function change(value: string): Promise<void> {
    await cluster.until('a write', () => write(cluster, value));
    await waitUntilAllHave(value);
  }

  async function decryptWithGpg(file: string): Promise<string> {
    const home = join(at.folder, 'gpg');
    const plain = join(at.folder, 'plain.snap');
    await mkdir(home, { mode: 0o700 });
    const options = ['--homedir', home, '--batch', '--no-autostart', '--passphrase-fd', '0'];
    await run(await ensureGpg(), [...options, '--output', plain, '--decrypt', file], {
      input: at.env['PASSPHRASE'] ?? '',
    });
    return plain;
  }

  before(async () => {
    cluster = await start();
    ({ stop } = cluster);
    const follower = ((await cluster.waitForLeader()) + 1) % 3;
    const { entry, env } = entryFor(system, cluster, follower);
    at = new CliWorkspace(join(cluster.folder, 'ours'), env);
    const policy = { schedules: [{ interval: '1y', count: 2 }] };
    await at.configure({ prod: { ...entry, policy, copies: ['./copies'] } });
    await change('backed up');
    ({ backup } = (await at.json(['backup', 'prod'])) as { backup: BackupFile });
  });
  after(() => stop?.());

  it('makes an encrypted backup through a follower, and verifies it', async () => {
    assert.deepEqual(backup.manifest.system, { kind: system, version: cluster.version });
    assert.match(backup.path, /\.snap\.gpg$/);
    assert.match(await ours('verify', backup.manifest.id), /^OK /);
  });

  it('makes a scheduled backup, and copies it', async () => {
    await ours('agent', '--once');
    const scheduled = (await backups()).find(({ manifest }) => manifest.origin.kind === 'schedule');
    assert.ok(scheduled);
    assert.deepEqual(await readFile(copyOf(scheduled)), await readFile(scheduled.path));
  });

  it('restores from the copy when the file is lost', async () => {
    await change('changed before our restore');
    await rm(backup.path);
    const printed = await ours('restore', backup.manifest.id, '--yes');
    assert.match(printed, /Using its copy/);
    if (system === 'nomad') assert.match(printed, /Restored "prod"[^]*\sChanged\s/);
    assert.equal(await read(cluster, await cluster.waitForLeader()), 'backed up');
    await waitUntilAllHave('backed up');
  });

  it('opens and restores a file that the vendor’s command saved', async () => {
    const file = join(at.folder, 'vendor.snap');
    await change('saved by the vendor');
    await vendor('save', file);
    await change('changed after that');
    const { report } = (await at.json(['show', file, '--contents'])) as { report: SnapshotReport };
    assert.equal(report.identity.index, await vendorsIndex(file));
    await ours('restore', file, '--to', 'prod', '--yes', '--no-safety-backup');
    await waitUntilAllHave('saved by the vendor');
  });

  it('stores a file that gpg decrypts, and the vendor’s command inspects and restores', async () => {
    await change('changed before the vendor’s restore');
    const file = await decryptWithGpg(copyOf(backup));
    assert.equal(await vendorsIndex(file), backup.manifest.snapshot?.index);
    await vendor('restore', file);
    await waitUntilAllHave('backed up');
  });
}
