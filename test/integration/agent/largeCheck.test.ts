import assert from 'node:assert/strict';
import { createReadStream } from 'node:fs';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';
import { ulid } from 'ulid';
import { temporaryFolder } from '../../programs/folders';
import { freePort } from '../../programs/ports';
import { createEncryptor } from '../../../src/openpgp/encryptor';
import { waitFor } from '../../programs/wait';
import { openBackupFolder } from '../../../src/backupFolder/backupFolder';
import { writeBigSnapshot } from '../../support/snapshots/bigSnapshot';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { AGENT_WAIT, type RunningAgent, startAgent } from './support/runningAgent';

const PASSPHRASE = 'nine slow barges under the bridge';
const SECRET = 'CLUSTER_BACKUP_SECRET_BACKUPS';
/** About 56 MB as a file, 112 MB of records. */
const SHAPE = { keys: 100_000, valueBytes: 1024 };
/** Megabytes per second. Makes the verification take seconds even on a fast machine. */
const RATE = 10;
/** Pause between two requests. */
const PAUSE_MS = 10;

describe('The agent while it verifies a large backup', function () {
  this.timeout(400_000);
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let snapshot: string;
  let agent: RunningAgent | undefined;

  before(async () => {
    folder = await temporaryFolder('large-check');
    snapshot = join(folder.path, 'large.snap');
    await writeBigSnapshot(snapshot, SHAPE);
  });
  afterEach(() => agent?.end('SIGKILL'));
  after(() => folder.remove());

  const store = async (at: CliWorkspace, isEncrypted: boolean): Promise<void> => {
    const backupFolder = openBackupFolder({
      folder: at.backupFolder,
      clock: { now: () => new Date() },
    });
    const id = ulid();
    const created = new Date();
    const ending = isEncrypted ? '.snap.gpg' : '.snap';
    const writer = await backupFolder.create({ id, cluster: 'prod', created, ending });
    let stream: Readable = createReadStream(snapshot);
    if (isEncrypted) {
      const request = { kind: 'passphrase' as const, passphrase: PASSPHRASE };
      ({ stream } = await createEncryptor().encrypt(stream, request));
    }
    for await (const chunk of stream) await writer.write(chunk as Buffer);
    await writer.commit({
      version: 1,
      id,
      cluster: 'prod',
      system: { kind: 'consul' },
      format: 'consul',
      origin: { kind: 'schedule', schedule: '1y' },
      created: created.toISOString(),
      finished: created.toISOString(),
      sha256: {},
      encryption: { kind: isEncrypted ? 'passphrase' : 'none' },
    });
  };

  const isRunning = async (running: RunningAgent | undefined) =>
    (await running?.metric('running')) === 1 || undefined;

  for (const isEncrypted of [false, true]) {
    it(`keeps responding, with ${isEncrypted ? 'an encrypted one' : 'a plain one'}`, async () => {
      const at = new CliWorkspace(join(folder.path, `place-${isEncrypted}`), {
        [SECRET]: PASSPHRASE,
      });
      await at.configure({
        prod: {
          system: 'consul',
          address: `http://127.0.0.1:${await freePort()}`,
          ...(isEncrypted ? { encryption: { passphrase: { secret: 'backups' } } } : {}),
          policy: {
            schedules: [{ interval: '1y', count: 3 }],
            verify: { every: '1d', rate: RATE },
          },
        },
      });
      await store(at, isEncrypted);
      const backupFolder = openBackupFolder({
        folder: at.backupFolder,
        clock: { now: () => new Date() },
      });
      const found = async () => (await backupFolder.list('prod'))[0]?.manifest.verification;
      agent = startAgent(at);
      // Waits for the server first. Otherwise the retry delay could outlast the verification.
      await agent.waitForOutput(/Metrics and health/);
      await waitFor('the check to begin', () => isRunning(agent), {
        ...AGENT_WAIT,
        everyMs: PAUSE_MS,
      });

      const began = performance.now();
      let answers = 0;
      let longest = 0;
      while ((await found()) === undefined) {
        const asked = performance.now();
        const { status } = await agent.request('/healthz');
        assert.equal(status, 200);
        longest = Math.max(longest, performance.now() - asked);
        if (await isRunning(agent)) answers++;
        assert.ok(performance.now() - began < AGENT_WAIT.timeoutMs, 'the check takes for ever');
        await delay(PAUSE_MS);
      }
      const took = performance.now() - began;
      assert.equal((await found())?.result, 'ok');
      // Even on a busy machine, no request may wait for the whole verification.
      const figures = `${answers} answers in ${took.toFixed()} ms, the longest after ${longest.toFixed()} ms`;
      assert.ok(answers >= 5 && longest < took / 2, figures);
    });
  }
});
