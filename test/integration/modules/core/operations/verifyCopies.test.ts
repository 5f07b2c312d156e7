import assert from 'node:assert/strict';
import { ulid } from 'ulid';
import { listCopies } from '../../../../../src/backupFolder/copies/listCopies';
import { openCopyChecks } from '../../../../../src/backupFolder/copies/copyChecksFile';
import { copyErrors } from '../../../../../src/backupFolder/copies/errors';
import type { LocalBackupFolder } from '../../../../../src/backupFolder/backupFolder';
import { recordCopyResult } from '../../../../../src/runtime/reading/copyResults';
import { nameInAddress } from '../../../../../src/core/copies/copyAddress';
import { copyBackups } from '../../../../../src/core/operations/copy/copyBackups';
import { withKnownDamage } from '../../../../../src/core/operations/verify/knownCopies';
import {
  type CopyVerificationReport,
  verifyCopies,
} from '../../../../../src/core/operations/verify/verifyCopies';
import { AS_STORED } from '../../../../../src/core/ports';
import { copyScheduleOf } from '../../../../../src/core/schedule/copyVerificationDue';
import { someManifest, temporaryBackupFolder } from '../../../../unit/backupFolder/fixtures';
import { MemoryStore } from '../../../../unit/core/memoryStore';
import { coreContext } from '../../../../unit/core/mocks';

const HOUR = 3_600_000;
const DAY = 24 * HOUR;
/** Not a valid address, so that nothing but the store in memory is ever opened. */
const TO = 'memory://box';

describe('the verification of copies', () => {
  let backupFolder: LocalBackupFolder;
  let remove: () => Promise<void>;
  let store: MemoryStore;
  let now: number;
  let downloads: number;
  /** Thrown when a copy is opened. */
  let failure: Error | undefined;

  beforeEach(async () => {
    ({ backupFolder, remove } = await temporaryBackupFolder());
    store = new MemoryStore();
    now = Date.parse('2026-11-01T12:00:00Z');
    downloads = 0;
    failure = undefined;
  });
  afterEach(() => remove());

  const context = () => ({ ...coreContext(), clock: { now: () => new Date(now) } });

  async function copy(): Promise<void> {
    await copyBackups(
      {
        backupFolder,
        cluster: 'prod',
        targets: [{ to: TO }],
        open: () => Promise.resolve(store),
        list: (_, { folders }, { signal }) => listCopies(store, { address: TO, folders, signal }),
      },
      context(),
    );
  }

  /** Makes a backup and its copy, and lets an hour pass. */
  async function make(bytes = 100): Promise<string> {
    const created = new Date(now);
    const manifest = someManifest('prod', created, ulid(now));
    const writer = await backupFolder.create({ ...manifest, created, ending: '.snap' });
    await writer.write(Buffer.alloc(bytes, String(now)));
    const verification = { at: created.toISOString(), by: '0', result: 'ok' } as const;
    const finished = verification.at;
    await writer.commit({ ...manifest, finished, verification, sha256: { content: AS_STORED } });
    await copy();
    await recordAs(manifest.id, { verified: 'checksum' });
    now += HOUR;
    return manifest.id;
  }

  const recordAs = (id: string, record: { verified?: 'checksum' }) =>
    backupFolder.update(id, (one) => ({
      ...one,
      copies: [{ at: TO, made: one.created, ...record }],
    }));
  const recordOf = async (id: string) => (await backupFolder.get(id))?.manifest.copies?.[0];
  const nameOf = (id: string) =>
    [...store.files.keys()].find((name) => name.endsWith(`${id.slice(-6).toLowerCase()}.snap`)) ??
    '';
  const damage = (id: string) => store.files.set(nameOf(id), Buffer.alloc(100));

  /** Each call starts from what is stored, as a new process does. */
  function verify(downloadLimit: string | null = '1MB'): Promise<CopyVerificationReport> {
    const verify = downloadLimit === null ? undefined : { every: '4d', downloadLimit };
    return verifyCopies(
      {
        backupFolder,
        cluster: 'prod',
        to: TO,
        schedule: copyScheduleOf({ verify }, { to: TO }),
        checks: openCopyChecks(backupFolder.location, 'prod', TO),
        async list(_, signal) {
          const { copies } = await listCopies(store, { address: TO, signal });
          return { files: copies.map(({ backup }) => backup), problems: [] };
        },
        open({ path }) {
          downloads += 1;
          if (failure !== undefined) return Promise.reject(failure);
          return store.read(nameInAddress(TO, path));
        },
        record: ({ file, inFolder }, verification, c) =>
          recordCopyResult({ backup: file, copy: TO, inFolder }, verification, backupFolder, c),
      },
      context(),
    );
  }
  const results = ({ results }: CopyVerificationReport) =>
    results.map(({ id, result }) => [id, result]);
  const remarks = ({ remarks }: CopyVerificationReport) => remarks.map(({ code }) => code);

  it('is due after three quarters of the interval, and is recorded only in the backup folder', async () => {
    const id = await make();
    const early = await verify();
    assert.deepEqual([early.results, early.nextAt], [[], now + DAY]);
    now += 3 * DAY;
    const before = new Map(store.files);
    assert.deepEqual(results(await verify()), [[id, 'ok']]);
    assert.equal((await recordOf(id))?.checked, new Date(now).toISOString());
    assert.deepEqual(store.files, before);
    assert.deepEqual(results(await verify()), []);
  });

  it('starts with the newest copy that was never verified, then the one that has waited longest', async () => {
    const a = await make();
    const b = await make();
    const c = await make();
    const d = await make();
    for (const id of [b, c]) await recordAs(id, {});
    now += 3 * DAY;
    assert.deepEqual(
      (await verify()).results.map(({ id }) => id),
      [c, b, a, d],
    );
  });

  it('keeps to the limit for 30 days, also if the verified copies are deleted', async () => {
    const a = await make();
    const b = await make();
    const c = await make();
    now += 3 * DAY;
    const first = await verify('250B');
    assert.deepEqual([downloads, remarks(first)], [2, ['waiting']]);
    for (const id of [a, b]) {
      const name = nameOf(id);
      await backupFolder.remove(id);
      for (const file of [name, `${name}.manifest.json`]) store.files.delete(file);
    }
    now += 29 * DAY;
    const late = await verify('250B');
    assert.deepEqual([downloads, remarks(late)], [2, ['limitTooSmall']]);
    assert.match(late.remarks[0]?.message ?? '', /^1 copy at \S+ is not verified every 4 days: /);
    assert.match(late.remarks[0]?.next ?? '', /more than 1.00 kB/);
    now += DAY;
    assert.deepEqual(results(await verify('250B')), [[c, 'ok']]);
  });

  it('names a copy that is larger than the limit, and verifies it only by hand', async () => {
    const large = await make(500);
    const small = await make();
    now += 3 * DAY;
    const report = await verify('250B');
    assert.deepEqual([results(report), remarks(report)], [[[small, 'ok']], ['tooLarge']]);
    assert.deepEqual(results(await verify(null)).sort(), [
      [large, 'ok'],
      [small, 'ok'],
    ]);
  });

  it('reports damage once, and forgets it when the copy was made again', async () => {
    const id = await make();
    damage(id);
    now += 3 * DAY;
    assert.deepEqual(results(await verify()), [[id, 'damaged']]);
    assert.equal((await recordOf(id))?.damaged?.code, 'verify.storedHash');
    now += 3 * DAY;
    const again = await verify();
    assert.deepEqual([again.results, remarks(again), downloads], [[], ['damaged'], 1]);
    await copy();
    assert.deepEqual(remarks(await verify()), []);
    assert.deepEqual(results(await verify(null)), [[id, 'ok']]);
  });

  it("covers a copy whose backup was pruned, and says that it can't be made again", async () => {
    const id = await make();
    await backupFolder.remove(id);
    now += 3 * DAY;
    assert.deepEqual(results(await verify()), [[id, 'ok']]);
    assert.deepEqual(results(await verify()), []);
    damage(id);
    now += 3 * DAY;
    assert.match((await verify()).results[0]?.error?.next ?? '', /can't be made again/);
    now += 3 * DAY;
    const again = await verify();
    assert.deepEqual([again.results, remarks(again)], [[], ['damaged']]);
    const { copies } = await listCopies(store, { address: TO, signal: context().signal });
    const checks = await openCopyChecks(backupFolder.location, 'prod', TO).read();
    const [marked] = withKnownDamage(copies, checks, []);
    assert.equal(marked?.backup.manifest.verification?.result, 'damaged');
  });

  it('forgets the damage of a copy that was made again just before its backup was pruned', async () => {
    const id = await make();
    damage(id);
    now += 3 * DAY;
    assert.deepEqual(results(await verify()), [[id, 'damaged']]);
    await copy();
    await backupFolder.remove(id);
    const again = await verify();
    assert.deepEqual([results(again), remarks(again)], [[[id, 'ok']], []]);
  });

  it('finds a missing copy and a wrong size without a download', async () => {
    const gone = await make();
    const short = await make();
    store.files.delete(nameOf(gone));
    store.files.set(nameOf(short), Buffer.alloc(1));
    assert.deepEqual(results(await verify()), [
      [gone, 'missing'],
      [short, 'damaged'],
    ]);
    assert.equal(downloads, 0);
  });

  it('does not fail, and does not ask again soon, if the credentials may not read', async () => {
    await make();
    now += 3 * DAY;
    failure = copyErrors.denied({ message: 'Access Denied.' });
    await verify();
    now += 2 * DAY;
    const report = await verify();
    assert.deepEqual([report.error, remarks(report), downloads], [undefined, ['notReadable'], 1]);
  });

  it('does not call a network failure damage, and continues after an hour with its limit left', async () => {
    const id = await make();
    now += 3 * DAY;
    failure = copyErrors.unreachable({ message: 'No response.' });
    assert.deepEqual(results(await verify('100B')), [[id, 'notVerified']]);
    assert.equal((await recordOf(id))?.damaged, undefined);
    failure = undefined;
    assert.equal((await verify('100B')).error?.code, 'copies.unreachable');
    now += HOUR;
    const report = await verify('100B');
    assert.deepEqual([results(report), report.error], [[[id, 'ok']], undefined]);
  });

  it('is switched off by a limit of 0, and a location overrides the policy', () => {
    const limitOf = (ofPolicy?: string, downloadLimit?: string) =>
      copyScheduleOf(
        { verify: { every: '1d', downloadLimit: ofPolicy } },
        { to: TO, downloadLimit },
      ) ?? { limit: 'off' };
    assert.deepEqual(
      [limitOf(), limitOf('0'), limitOf('0', '1.5 TB'), limitOf('1GB', '0')].map(
        ({ limit }) => limit,
      ),
      [undefined, 'off', 1.5e12, 'off'],
    );
  });
});
