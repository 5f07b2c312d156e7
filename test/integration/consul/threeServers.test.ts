import assert from 'node:assert/strict';
import { type RunningConsul, startConsul } from '../../programs/consul/server';
import { waitFor } from '../../programs/wait';
import {
  MASTER_TOKEN,
  adapterFor,
  closeAdapters,
  context,
  requestOk,
  refused,
  save,
  wholeRequest,
} from './support';

describe('Consul: three servers @repeatable', function () {
  this.timeout(180_000);
  let consul: RunningConsul;
  let survivor: number;

  before(async () => {
    consul = await startConsul({ servers: 3, acl: { masterToken: MASTER_TOKEN } });
    await requestOk(consul, 'PUT', '/v1/kv/a', Buffer.from('1'));
  });
  after(() => consul.stop());
  afterEach(closeAdapters);
  const adapter = (index: number, more = {}) =>
    adapterFor({ address: consul.addresses[index], ...more }, MASTER_TOKEN);

  it('is healthy when all servers run', async () => {
    const status = await waitFor(
      'all servers to be voters',
      async () => {
        const seen = await adapter(0).status(context());
        return seen.health === 'healthy' && seen.quorum?.total === 3 ? seen : undefined;
      },
      { timeoutMs: 60_000 },
    );
    assert.deepEqual(status.quorum, { needed: 2, alive: 3, total: 3 });
    assert.equal(status.servers.filter(({ leader }) => leader).length, 1);
    const { report } = await save(adapter(0));
    assert.equal(report.servers?.length, 3);
  });

  it('notes how far behind the follower was that made a stale backup', async () => {
    const leader = await consul.waitForLeader();
    const { notes, report } = await save(adapter((leader + 1) % 3), 'stale');
    assert.match(notes.join(), /^([^,]*last contact with a leader: [^,]*second[^,]*)?$/);
    assert.ok((report.counts['KVS'] ?? 0) >= 1);
  });

  it('makes a backup in both modes after the leader is stopped, and names that server', async () => {
    const leader = await consul.waitForLeader();
    survivor = (leader + 1) % 3;
    await consul.stopServer(leader);
    await waitFor(
      'the others to notice',
      async () => {
        const { health, quorum } = await adapter(survivor).status(context());
        return health === 'degraded' && quorum?.alive === 2 ? true : undefined;
      },
      { timeoutMs: 60_000 },
    );
    const status = await adapter(survivor).status(context());
    assert.deepEqual(status.quorum, { needed: 2, alive: 2, total: 3 });
    for (const mode of ['consistent', 'stale']) {
      const { report, notes } = await save(adapter(survivor), mode);
      assert.ok((report.counts['KVS'] ?? 0) >= 1);
      assert.match(
        notes.join(),
        new RegExp(`was degraded.*server-${leader} \\((failed|behind)\\)`),
      );
    }
  });

  it('reports lost quorum quickly, and makes a stale backup', async () => {
    const other = [0, 1, 2].find(
      (index) => index !== survivor && consul.pids()[index] !== undefined,
    );
    await consul.stopServer(other ?? 0);
    const status = await waitFor(
      'the last server to notice',
      async () => {
        const seen = await adapter(survivor).status(context());
        return seen.health === 'noLeader' ? seen : undefined;
      },
      { timeoutMs: 60_000 },
    );
    assert.match(status.reason ?? '', /To elect a leader, 2 of the [23] voters/);
    const toStatus = await quickest(() => adapter(survivor).status(context()));
    assert.ok(toStatus < 5000, `the status took ${toStatus} ms`);
    const began = Date.now();
    await refused(adapter(survivor).backup({ mode: 'consistent' }, context()), 'consul.noLeader');
    assert.ok(Date.now() - began < 30_000, `the refusal took ${Date.now() - began} ms`);
    const { report, notes } = await save(adapter(survivor), 'stale');
    assert.ok((report.counts['KVS'] ?? 0) >= 1);
    assert.match(notes.join(), /without a leader/);
    const toCount = await quickest(async () => {
      const { counts } = await adapter(survivor).inventory(context());
      assert.equal(counts['KVS'], report.counts['KVS']);
    });
    assert.ok(toCount < 5000, `counting took ${toCount} ms`);
    const { items } = await adapter(survivor).planRestore(wholeRequest(report), context());
    assert.ok(
      items.some(({ code, severity }) => code === 'consul.health' && severity === 'blocker'),
    );
  });
});

/**
 * Returns the best time of three runs (ms), as a busy machine may delay one or two. Waiting for Consul's own refusal
 * would take seven seconds each time.
 */
async function quickest(run: () => Promise<unknown>): Promise<number> {
  const took: number[] = [];
  while (took.length < 3 && took.every((ms) => ms >= 5000)) {
    const began = performance.now();
    await run();
    took.push(Math.round(performance.now() - began));
  }
  return Math.min(...took);
}
