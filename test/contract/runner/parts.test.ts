import assert from 'node:assert/strict';
import { allJobs, type Job } from '../../runner/jobs';
import { jobsOfPart, parsePart } from '../../runner/parts';
import { readEstimates } from '../../runner/records';

describe('The parts of all jobs', () => {
  const jobs = allJobs();
  const estimate = readEstimates();
  const cpuSecondsOf = (job: Job) => estimate(job).cpuSeconds;
  const names = (some: readonly Job[]) => some.map(({ name }) => name).sort();
  const split = (all: readonly Job[], count: number) =>
    Array.from({ length: count }, (_, at) =>
      jobsOfPart(all, { number: at + 1, count }, cpuSecondsOf),
    );

  for (const count of [1, 3, 4]) {
    it(`have each job once, and differ by less than 1%, with ${count}`, () => {
      const parts = split(jobs, count);
      assert.deepEqual(names(parts.flat()), names(jobs));
      const loads = parts.map((part) => part.reduce((sum, job) => sum + cpuSecondsOf(job), 0));
      assert.ok(Math.max(...loads) < 1.01 * Math.min(...loads), loads.join());
    });
  }

  it('do not depend on the order in which a machine finds the files', () => {
    assert.deepEqual(split(jobs.toReversed(), 4).map(names), split(jobs, 4).map(names));
  });

  it('are named by a number from 1 to their count', () => {
    assert.deepEqual(parsePart('2/4'), { number: 2, count: 4 });
    for (const wrong of ['0/4', '5/4', '2', '2/', 'a/b']) assert.equal(parsePart(wrong), undefined);
  });
});
