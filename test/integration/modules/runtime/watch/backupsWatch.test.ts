import assert from 'node:assert/strict';
import { openBackupFolder } from '../../../../../src/backupFolder/backupFolder';
import { BackupsWatch } from '../../../../../src/runtime/watch/backupsWatch';
import { ReceivedList } from '../../../../../src/runtime/watch/listChanges';
import type { SentBackup } from '../../../../../src/runtime/watch/updates';
import { temporaryFolder } from '../../../../programs/folders';
import { writeSampleBackup } from '../../../../support/editor/folderBackups';

describe('The watch of backup folders', () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let stop: AbortController;
  let watch: BackupsWatch;
  let shown: string[];
  let sent: string[];
  /** Runs between the reading of a listing and its result. */
  let duringListing: (() => Promise<unknown>) | undefined;
  const write = async (time: number) =>
    (await writeSampleBackup(folder.path, 'prod', { created: new Date(time), check: 'ok' })).id;
  const configure = () =>
    watch.setClusters([
      {
        name: 'prod',
        system: 'consul',
        file: '/c',
        backupFolder: folder.path,
        encryption: 'none',
        connection: {},
        policy: { copies: [{ to: '/silent' }] },
      },
    ]);

  beforeEach(async () => {
    folder = await temporaryFolder('watch');
    stop = new AbortController();
    [shown, sent] = [[], []];
    const clock = { now: () => new Date() };
    const ignore = () => undefined;
    const received = new ReceivedList<SentBackup>();
    const opened = openBackupFolder({ folder: folder.path, clock });
    const list = async (name?: string) => {
      const found = await opened.list(name);
      const action = duringListing;
      duringListing = undefined;
      await action?.();
      return found;
    };
    watch = new BackupsWatch(
      {
        openFolder: () => ({ ...opened, list }),
        listLocation: () => new Promise(ignore),
        cleanUp: () => Promise.resolve({ adopted: [], removed: [] }),
        send(update) {
          assert.equal(update.type, 'backups');
          sent.push(...update.changed.map(({ id }) => id));
          shown = received.apply(update).map(({ id }) => id);
          return Promise.resolve();
        },
      },
      {
        signal: stop.signal,
        clock,
        progress: ignore,
        log: { debug: ignore, info: ignore, warn: ignore, error: ignore },
      },
    );
    configure();
  });
  afterEach(async () => {
    stop.abort();
    await folder.remove();
  });

  it('sends each backup once, and does not wait for a silent location', async () => {
    const first = await write(1000);
    await watch.refresh();
    const second = await write(2000);
    await watch.refresh();
    assert.deepEqual(shown, [second, first]);
    assert.deepEqual(sent, [first, second]);
  });

  it('keeps the newest listing when an older one is late', async () => {
    let newer: Promise<void> | undefined;
    await write(1000);
    duringListing = async () => {
      await write(2000);
      newer = watch.refresh();
    };
    await watch.refresh();
    await newer;
    assert.equal(shown.length, 2);
  });

  it('lists again if the configuration was reloaded meanwhile', async () => {
    await write(1000);
    duringListing = () => write(2000).then(configure);
    await watch.refresh();
    assert.equal(shown.length, 2);
  });
});
