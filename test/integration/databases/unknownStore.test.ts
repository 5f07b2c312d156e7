import assert from 'node:assert/strict';
import { useQuickResticKeys } from '../../programs/storage/restic';
import { backUpWhileBusy, restoreEach } from './support/busyBackups';
import { DatabaseMachine } from './support/databaseMachine';
import { STORE_CONTAINER, countStoreKeys, startBusyStore } from './support/etcd';
import { reasonsOf } from './support/sqlite';

describe('A busy store that the backup does not know', () => {
  useQuickResticKeys();
  let at: DatabaseMachine;
  let since: string;

  const now = () => String(Date.now() / 1000);
  const pausedContainers = async () => {
    const filter = ['--filter', 'event=pause', '--format', '{{.Actor.Attributes.name}}'];
    return (await at.machine.engine.docker('events', '--since', since, '--until', now(), ...filter))
      .split('\n')
      .filter(Boolean);
  };

  async function assertRoundTrip(): Promise<void> {
    const rounds = await backUpWhileBusy(at, () => countStoreKeys(at));
    assert.deepEqual(await reasonsOf(at), []);
    assert.deepEqual(new Set(await pausedContainers()), new Set([STORE_CONTAINER]));
    await restoreEach(at, rounds, async (committed) =>
      assert.ok((await countStoreKeys(at)) >= committed),
    );
  }

  beforeEach(async () => {
    at = await DatabaseMachine.make('etcd:3');
    await startBusyStore(at);
    since = now();
  });
  afterEach(() => at.remove());

  it('is at risk, unlike a growing log, until the printed command allows its pause', async () => {
    await at.configure({ pause: false });
    await at.backUp();
    const [reason, ...others] = await reasonsOf(at);
    assert.deepEqual([reason?.code, others], ['rewritten', []]);
    assert.doesNotMatch(reason?.text ?? '', /shop_logs/);
    assert.deepEqual(await pausedContainers(), []);
    const [, command = ''] =
      /"cluster-backup (manage databases [^"]*)"/.exec(reason?.next ?? '') ?? [];
    await at.cli.json(command.split(' '));
    await assertRoundTrip();
  });

  it('is paused in its first backup', async () => {
    await at.configureIncremental();
    await assertRoundTrip();
  });
});
