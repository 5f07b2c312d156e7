import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { run } from '../../../programs/processes';
import { waitFor } from '../../../programs/wait';
import { testsAllCrashes } from '../../../support/crash/points';
import { printedBlock } from '../../../support/printedCommands';
import { repeatText, seedsOf } from '../../../support/random/rounds';
import { SeededRandom } from '../../../support/random/seededRandom';
import { deployBadly, FAULTS } from '../../../support/rollback/badDeploys';
import { BYSTANDER, NewsSwarm } from '../../../support/rollback/newsSwarm';
import {
  recordOtherStacks,
  recordServices,
  recordStack,
  type StackRecord,
} from '../../../support/rollback/records';
import { waitUntilSettled } from '../../../support/rollback/services';
import { GOOD_RELEASE } from '../../../support/rollback/stackFile';
import { type TaskEvent, withTaskEvents } from '../../../support/rollback/taskEvents';
import { firstSeed } from '../../../support/seed';
import type { CliWorkspace } from '../../cli/support/cliWorkspace';

const JOB = 'news_migrate';
const HELD = 'cluster-backup.held';
/** It fails, once the test has deployed. */
const CHANGE = '#!/bin/sh\ntouch changing\nuntil [ -e changed ]; do sleep 0.1; done\nexit 1\n';

type Services = StackRecord['services'];

/** Docker runs a job whenever its spec is written. So a finished job that differs comes back without replicas. */
function checkServices(actual: Services, wanted: Services, replaced: Services): void {
  const expected = structuredClone(wanted);
  const job = expected[JOB]?.spec ?? assert.fail('The stack has no job');
  if (!isDeepStrictEqual(job, replaced[JOB]?.spec)) {
    job.Mode.ReplicatedJob = { ...job.Mode.ReplicatedJob, TotalCompletions: 0 };
    job.Labels[HELD] = actual[JOB]?.spec.Labels[HELD] ?? 'any value';
  }
  assert.deepEqual(Object.keys(actual).sort(), Object.keys(expected).sort());
  assert.deepEqual(actual, expected);
}

function checkOrder(events: readonly TaskEvent[]): void {
  let databaseAnswers = true;
  for (const { service, action, exitCode } of events) {
    if (service === 'news_db') databaseAnswers &&= action !== 'die';
    if (service === 'news_db') databaseAnswers ||= action === 'health_status: healthy';
    if (action === 'start') assert.notEqual(service, JOB, 'The migration has run again');
    if (service !== 'news_web') continue;
    if (action === 'start') assert.ok(databaseAnswers, 'Miniflux started before its database');
    if (action === 'die') assert.notEqual(exitCode, '1', 'Miniflux has failed');
  }
}

/** Runs a restore, and checks that it makes the stack `wanted` and touches nothing else. @returns its output */
async function checkRestore(
  swarm: NewsSwarm,
  wanted: StackRecord,
  restore: () => Promise<string>,
): Promise<string> {
  const [replaced, others] = await Promise.all([recordServices(swarm), recordOtherStacks(swarm)]);
  let output = '';
  const events: TaskEvent[] = [];
  try {
    await withTaskEvents(swarm.engine, events, async () => {
      output = await restore();
      checkServices(await recordServices(swarm), wanted.services, replaced);
      // Swarm could still revert an update that it is watching.
      await waitUntilSettled(swarm.engine);
    });
    checkOrder(events);
    const { services, data } = await recordStack(swarm);
    checkServices(services, wanted.services, replaced);
    assert.deepEqual(data, wanted.data);
    assert.deepEqual(await recordOtherStacks(swarm), others);
    for (const name of Object.keys(replaced))
      if (!(name in services)) assert.ok(output.includes(name), `The plan names ${name}`);
    return output;
  } catch (error) {
    const lines = events.map((event) => Object.values(event).join(' '));
    throw new Error(`${String(error)}\n${output}\n${lines.join('\n')}`, { cause: error });
  }
}

/** @returns all its output */
function runScript(cli: CliWorkspace, script: string): Promise<string> {
  const start = `exec 2>&1; cluster-backup() { "${process.execPath}" "${cli.script}" "$@"; }`;
  return run('bash', ['-c', `${start}\n${script}`], { cwd: cli.folder, env: cli.environment() });
}

for (const [index, imageStore] of (['classic', 'containerd'] as const).entries()) {
  /** The stores get different deploys from one seed. */
  const randomOf = (seed: number) => new SeededRandom(2 * seed + index);

  describe(`The rollback of a stack, with the ${imageStore} image store`, function () {
    this.timeout(600_000);
    let swarm: NewsSwarm;
    let good: StackRecord;
    let backup: string;

    const restore = async (...args: string[]): Promise<string> => {
      const { code, out, err } = await swarm.cli.run(['restore', ...args, '--yes']);
      assert.equal(code, 0, `Exit code ${code}:\n${err}${out}`);
      return err + out;
    };

    before(async () => {
      swarm = await NewsSwarm.start(imageStore);
      good = await recordStack(swarm);
      const { code, out, err } = await swarm.cli.run(['backup', 'prod', '--quiet']);
      assert.equal(code, 0, err);
      backup = out.trim();
    });
    after(() => swarm?.stop());

    // On the classic store, the test below has all faults.
    const tag = imageStore === 'classic' ? ' @variant' : '';
    for (const seed of seedsOf(1)) {
      const random = randomOf(seed);
      const faults = random.subset(FAULTS, 0.5);

      it(`undoes a deploy with: ${faults.join(', ')}. ${repeatText(seed)}${tag}`, async () => {
        await deployBadly(swarm, faults, random);
        await swarm.deployOther(BYSTANDER, `seed${seed}`);
        await checkRestore(swarm, good, () =>
          restore(backup, '--only', 'stack/news', '--conflict', 'replace'),
        );
      });
    }

    // The script and going back do not depend on the store. `rebuiltTags` goes back on both.
    if (imageStore === 'containerd' && !testsAllCrashes()) return;

    it("undoes a deploy with all faults by the manual's script, and can go back", async () => {
      // The job gets its replica again.
      await swarm.deploy(GOOD_RELEASE);
      const before = await recordStack(swarm);
      const fileOf = (name: string) => join(swarm.cli.folder, name);
      await writeFile(fileOf('change'), CHANGE, { mode: 0o755 });
      const script = runScript(swarm.cli, printedBlock('docs/cli.md', 'Back up before a change'));
      let failure: string | undefined;
      script.catch((error: unknown) => (failure = String(error)));
      await waitFor('the backup', () => existsSync(fileOf('changing')) || undefined, {
        timeoutMs: 300_000,
        giveUp: () => failure,
      });

      await deployBadly(swarm, FAULTS, randomOf(firstSeed()));
      const bad = await recordStack(swarm);
      const output = await checkRestore(swarm, before, async () => {
        await writeFile(fileOf('changed'), '');
        return script;
      });

      const safety = /restore\s+(\w+)\s+--go-back/.exec(output)?.[1] ?? assert.fail(output);
      assert.ok('news_sweeper' in bad.services);
      await checkRestore(swarm, bad, () => restore(safety, '--go-back'));
    });
  });
}
