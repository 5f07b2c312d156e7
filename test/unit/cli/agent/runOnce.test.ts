import assert from 'node:assert/strict';
import type { Cli } from '../../../../src/cli/cli';
import { runOnce } from '../../../../src/cli/agent/runOnce';
import type { MemoryEntry, MemoryStore } from '../../../../src/core/agent/clusterMemory';
import { configErrors } from '../../../../src/core/config/configErrors';
import type { ClusterConfig } from '../../../../src/core/config/parse';
import { toErrorInfo } from '../../../../src/core/errors';
import { cluster } from '../mocks';
import { MockAgentWorld, failure, madeAt } from '../../core/agent/mockAgent';
import { memoryLog } from '../../runtime/unattended/fixtures';
import { listOf } from '../../../support/backupList';

describe('agent --once', () => {
  let world: MockAgentWorld;
  let cli: Pick<Cli, 'outcome' | 'context' | 'configuration'>;
  let clusters: ClusterConfig[];

  beforeEach(() => {
    world = new MockAgentWorld('2026-11-22T09:30:00Z');
    world.add('one');
    world.add('two');
    const { signal } = new AbortController();
    clusters = [cluster()];
    cli = {
      outcome: { exit: 0 },
      context: { signal } as Cli['context'],
      configuration: () =>
        Promise.resolve({ file: '/c.jsonc', clusters, problems: [], warnings: [], hint: '' }),
    };
  });

  const run = async (memory?: MemoryStore) => {
    const log = memoryLog();
    const told = () => Promise.resolve();
    const ended = runOnce(
      {
        deps: () => ({
          work: world.work,
          hooks: { before: told, after: told, notice: told },
          memory,
          clock: world.clock,
          log,
          random: () => 0,
        }),
        warnOfMissingSecrets: told,
      } as unknown as Parameters<typeof runOnce>[0],
      cli as Cli,
    ).catch((error: unknown) => toErrorInfo(error));
    await world.clock.advance(5 * 60_000);
    return { error: await ended, log: log.lines.join('\n') };
  };

  it('reports that all due tasks are done', async () => {
    const { error, log } = await run();
    assert.equal(error, undefined);
    assert.match(log, /All due tasks are done\./);
    assert.equal(cli.outcome.exit, 0);
  });

  it('names each cluster whose due task was not done, with the reason', async () => {
    const problem = { code: 'config.invalid', message: 'It has a typo.', next: '' };
    world.clusters.push({ key: 'x', name: 'three', policy: {}, problem, unread: true });
    const message = 'The token of "two" is missing.';
    world.fails.backUp.push(failure('vault.locked'), configErrors.secretMissing({ message }));
    const { error, log } = await run();
    assert.equal(error?.code, 'agent.runsFailed');
    assert.match(error.message, /"one" was skipped: It is vault\.locked/);
    assert.match(error.message, /"two" failed: The token of "two" is missing/);
    assert.match(error.message, /"three".* It has a typo/);
    assert.doesNotMatch(log, /All due tasks/);
  });

  it('fails if the configuration has no cluster', async () => {
    clusters = [];
    assert.equal((await run()).error?.code, 'agent.noClusters');
  });

  it('fails for a vanished backup, and still backs up', async () => {
    world.backups.set('one', [madeAt('2026-11-22T08:00:00Z', { missing: true })]);
    assert.match(
      (await run()).error?.message ?? '',
      /"one" have vanished.*repair one --acknowledge/,
    );
    assert.equal(world.of('one').length, 2);
  });

  it('exits with 4 while the verdict is worse than before', async () => {
    const safety = madeAt('2026-11-22T09:00:00Z', { safety: true });
    const entries = new Map<string, MemoryEntry>([
      ['knownVerdict', { type: 'verdict', state: 'restorable' }],
    ]);
    const ignore = () => Promise.resolve();
    const memory = {
      read: () => Promise.resolve(new Map(entries)),
      write: ignore,
      keepOnly: ignore,
    };
    world.work.backups = () => Promise.resolve(listOf([safety]));
    const { error, log } = await run(memory);
    assert.equal(error, undefined);
    assert.match(log, /got worse/);
    assert.equal(cli.outcome.exit, 4);
  });

  it('exits with 4 if the worst result is an incomplete backup', async () => {
    const backups = world.work.backups.bind(world.work);
    world.work.backups = async (one) =>
      listOf(
        (await backups(one)).backups.map((backup) => ({ ...backup, incomplete: ['volume:data'] })),
      );
    const { error, log } = await run();
    assert.equal(error, undefined);
    assert.equal(cli.outcome.exit, 4);
    assert.match(log, /^warn .*incomplete\. Missing: volume:data\./m);
    assert.doesNotMatch(log, /All due tasks/);
    cli.outcome.exit = 0;
    world.clusters.splice(1);
    world.backups.set('one', []);
    world.fails.backUp.push(failure('test.broken'));
    assert.equal((await run()).error?.code, 'agent.runsFailed');
    assert.equal(cli.outcome.exit, 0, 'a failure is worse');
  });
});
