import assert from 'node:assert/strict';
import { ListingGuard } from '../../../../src/runtime/storage/listingGuard';
import {
  type AgentWorkOptions,
  createAgentWork,
} from '../../../../src/runtime/unattended/agentWork';
import { listOf } from '../../../support/backupList';
import { memoryLog } from '../unattended/fixtures';

const silent = { code: 'agent.vaultSilent' };
const never = new AbortController().signal;
const forgets = () => new Promise<never>(() => undefined);

describe('a listing', () => {
  it('that hangs times out, and no other starts in that folder until it ends', async () => {
    const listings = new ListingGuard(20);
    let end: (() => void) | undefined;
    let isCancelled = false;
    const hanging = listings.listWithTimeout('/dead', (signal) => {
      signal.addEventListener('abort', () => (isCancelled = true));
      return new Promise<void>((resolve) => (end = resolve));
    });
    await assert.rejects(hanging, { ...silent, message: /\/dead .*0\.02 seconds/ });
    assert.ok(isCancelled);
    let begun = 0;
    const list = () => Promise.resolve(++begun);
    await assert.rejects(listings.listWithTimeout('/dead', list), silent);
    assert.equal(await listings.listWithTimeout('/alive', list), 1);
    end?.();
    await new Promise(setImmediate);
    assert.equal(await listings.listWithTimeout('/dead', list), 2);
  });

  it('that fails does not count as hanging', async () => {
    const listings = new ListingGuard(1_000);
    await assert.rejects(
      listings.listWithTimeout('/vault', () => Promise.reject(new Error('Broken.'))),
      /Broken/,
    );
    listings.assertResponsive('/vault');
  });
});

describe('a backup folder that may be unresponsive', () => {
  it('is probed once for all callers, and not again before it responds', async () => {
    const asked: string[] = [];
    let answer = (): void => undefined;
    const ask = (backupFolder: string) => {
      asked.push(backupFolder);
      return new Promise<void>((resolve) => (answer = resolve));
    };
    const listings = new ListingGuard(40, ask);
    const hundred = Array.from({ length: 100 }, () => listings.probe('/dead'));
    const ends = await Promise.allSettled(hundred);
    assert.ok(ends.every(({ status }) => status === 'rejected'));
    await assert.rejects(listings.probe('/dead'), silent);
    assert.deepEqual(asked, ['/dead']);
    answer();
    await new Promise(setImmediate);
    const again = listings.probe('/dead');
    answer();
    await again;
    assert.deepEqual(asked, ['/dead', '/dead']);
  });

  it('is watched, and reported when it stops responding and when it is back', async () => {
    let answer = (): void => undefined;
    const listings = new ListingGuard(60, () => new Promise<void>((resolve) => (answer = resolve)));
    const changes: (string | undefined)[] = [];
    let changed = (): void => undefined;
    const next = () => new Promise<void>((resolve) => (changed = resolve));
    const end = listings.watch(
      () => ['/vault'],
      () => {
        changes.push(listings.problemAt('/vault')?.code);
        changed();
      },
    );
    // Keeps the event loop alive, which the listing's own timer does not.
    const awake = setInterval(() => undefined, 1_000);
    await next();
    const back = next();
    answer();
    await back;
    end();
    clearInterval(awake);
    assert.deepEqual(changes, ['agent.vaultSilent', undefined]);
  });
});

describe('a backup folder that does not respond', () => {
  it('gets no new operations, and does not delay other backup folders', async () => {
    const began: string[] = [];
    const begin = (name: string) => () => {
      began.push(name);
      return forgets();
    };
    const config = (backupFolder: string) => ({
      name: 'one',
      system: 'consul',
      backupFolder,
      connection: {},
      policy: {},
      line: 1,
      file: 'c',
    });
    const options = {
      configuration: {
        clusters: () => Promise.resolve([{ key: '/dead' }, { key: '/alive' }]),
        find: (key: string) => config(key),
        backupFolders: () =>
          new Map(
            ['/dead', '/alive'].map((backupFolder) => [
              backupFolder,
              [{ name: 'one', system: 'consul' }],
            ]),
          ),
      },
      operations: {
        verdictBackups: () => Promise.resolve(listOf([])),
        scheduledBackup: begin('backup'),
        prune: begin('prune'),
        scheduledCheck: begin('check'),
        resume: () => Promise.resolve([]),
        cleanUpBackupFolder: ({ backupFolder }: { backupFolder: string }) => {
          began.push(`tidy ${backupFolder}`);
          return Promise.resolve({ adopted: [], removed: [] });
        },
      },
      lookup: () => Promise.resolve(undefined),
      clock: { now: () => new Date() },
      log: memoryLog(),
      listings: new ListingGuard(200, (backupFolder) =>
        backupFolder === '/dead' ? forgets() : Promise.resolve(),
      ),
    };
    const work = createAgentWork(options as unknown as AgentWorkOptions);
    const dead = { key: '/dead', name: 'one', policy: {} };
    await work.cleanUp(never);
    assert.deepEqual(began, ['tidy /alive']);
    assert.match(options.log.lines.join('\n'), /\/dead could not be cleaned up.*vaultSilent/);
    const run = { schedule: '1h', since: new Date(), before: () => Promise.resolve() };
    await assert.rejects(work.backups(dead), silent);
    await assert.rejects(work.backUp(dead, run, never), silent);
    await assert.rejects(work.prune(dead, never), silent);
    await assert.rejects(work.check(dead, 'id', never), silent);
    assert.deepEqual(await work.backups({ ...dead, key: '/alive' }), listOf([]));
    const told = (await work.clusters()).map(({ key, unreachable: why }) => [key, why?.code]);
    assert.deepEqual(told, [
      ['/dead', silent.code],
      ['/alive', undefined],
    ]);
    assert.deepEqual(began, ['tidy /alive']);
  });
});
