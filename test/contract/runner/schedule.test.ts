import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import type { Job } from '../../runner/jobs';
import { hasFailed } from '../../runner/outcome';
import { type Queues, runJobs } from '../../runner/schedule';
import { type Suite, suiteNamed } from '../../runner/suites';
import { emptyCounts } from '../../support/reporter';

const suite = (name: string, needs: Suite['needs'] = []): Suite => ({ ...suiteNamed(name), needs });
const job = (name: string, jobSuite = suite(name)): Job => ({
  name,
  suite: jobSuite,
  files: [name],
});
const names = (jobs: readonly Job[]) => jobs.map(({ name }) => name);

/** Runs jobs on a mock of a machine. A job takes a minute, or ten if its name says `long`, and fails if it says `bad`. */
async function play(queues: Queues, minutes: number, problemAtEnd?: string) {
  const secondsOf = ({ name }: Job) => (name.includes('long') ? 600 : 60);
  const lanes: string[][] = [];
  let now = 0;
  const outcomes = await runJobs(queues, {
    cores: 1,
    estimate: (estimated) => ({ seconds: secondsOf(estimated), cpuSeconds: secondsOf(estimated) }),
    secondsLeft: () => minutes * 60 - now,
    watchIdle: () => new Promise(() => undefined),
    onOutcome: () => undefined,
    openLane: () => {
      const lane: string[] = [];
      lanes.push(lane);
      return {
        end: () => Promise.resolve(problemAtEnd),
        run: async (running) => {
          const seconds = secondsOf(running);
          lane.push(running.name);
          now += seconds;
          await setImmediate();
          const counts = {
            ...emptyCounts(),
            [running.name.includes('bad') ? 'failed' : 'passed']: 1,
          };
          return {
            job: running,
            counts,
            problem: undefined,
            output: '',
            seconds,
            cpuSeconds: seconds,
          };
        },
      };
    },
  });
  return { ran: names(outcomes.map((outcome) => outcome.job)), lanes, outcomes };
}

describe('The schedule of a test run', () => {
  it('runs all required jobs, also after the time is used', async () => {
    const queues = { required: [job('long'), job('a'), job('b')], optional: [job('c')] };
    assert.deepEqual((await play(queues, 1)).ran, ['long', 'a', 'b']);
    assert.deepEqual(names(queues.optional), ['c']);
  });

  it('fills the remaining time with the optional jobs that fit, in their order', async () => {
    const queues = {
      required: [job('a')],
      optional: ['long', 'b', 'c', 'd'].map((name) => job(name)),
    };
    assert.deepEqual((await play(queues, 3)).ran, ['a', 'b', 'c']);
  });

  it('gives a worker the next file of its suite, unless a test has failed in it', async () => {
    const shared = suite('shared');
    const required = [job('a', shared), job('x'), job('y'), job('bad', shared), job('b', shared)];
    const { lanes } = await play({ required: [...required], optional: [] }, 0);
    assert.deepEqual(lanes[0], ['a', 'bad']);
    assert.equal(lanes.flat().length, required.length);
  });

  it('starts a job after its preparation', async () => {
    const required = [job('a', suite('a', ['build'])), job('build')];
    assert.deepEqual((await play({ required, optional: [] }, 0)).ran, ['build', 'a']);
  });

  it('fails a job whose worker can not stop its servers, and runs nothing that needs it', async () => {
    const required = [job('build'), job('a', suite('a', ['build']))];
    const { outcomes } = await play({ required, optional: [] }, 0, 'ended with 1');
    assert.deepEqual(outcomes.map(hasFailed), [true]);
    assert.deepEqual(names(required), ['a']);
  });
});
