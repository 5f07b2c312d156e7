import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { temporaryFolder } from '../../programs/folders';
import { run } from '../../programs/processes';
import { Checkout } from '../../runner/changes';
import { chooseJobs } from '../../runner/choose';
import { recordOutcome } from '../../runner/records';
import { emptyCounts } from '../../support/reporter';

describe('The test runner in a checkout', () => {
  const { XDG_CACHE_HOME = '' } = process.env;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let clone: string;

  async function commit(file: string, date: string): Promise<void> {
    const env = { ...process.env, GIT_COMMITTER_DATE: `${date}T12:00:00Z` };
    const author = ['-c', 'user.name=Test', '-c', 'user.email=test@example.invalid'];
    await writeFile(join(clone, file), date);
    await run('git', ['add', '.'], { cwd: clone });
    await run('git', [...author, 'commit', '--no-gpg-sign', '-m', file], { cwd: clone, env });
  }

  beforeEach(async () => {
    folder = await temporaryFolder('checkout');
    process.env['XDG_CACHE_HOME'] = join(folder.path, 'cache');
    clone = join(folder.path, 'clone');
    await mkdir(clone);
    await run('git', ['init', '--template='], { cwd: clone });
    await commit('old', '2026-01-01');
    await commit('today', '2026-01-10');
  });
  afterEach(async () => {
    process.env['XDG_CACHE_HOME'] = XDG_CACHE_HOME;
    await folder.remove();
  });

  it('finds what has changed since a pass, also if it is not committed', async () => {
    const { tree } = new Checkout(clone);
    await writeFile(join(clone, 'untracked'), '');
    assert.deepEqual(new Checkout(clone).changedSince(tree), ['untracked']);
    assert.equal(await run('git', ['status', '--short'], { cwd: clone }), '?? untracked\n');
  });

  it('takes the last day of commits without a pass, and for a pass in another clone', () => {
    for (const tree of [undefined, '1'.repeat(40)]) {
      assert.deepEqual(new Checkout(clone).changedSince(tree), ['today']);
    }
  });

  it('has no ID for files that git fails to add', async () => {
    await run('git', ['init', '--template=', 'nested'], { cwd: clone });
    assert.equal(new Checkout(clone).tree, '');
  });

  it('goes on after an interruption, unless the job has failed since or a file has changed', async () => {
    const required = (skipsPassed: boolean) =>
      chooseJobs(new Checkout(clone), { names: ['lint', 'types'], fillsTime: false, skipsPassed })
        .queues.required;
    const names = (skipsPassed: boolean) =>
      required(skipsPassed)
        .map(({ name }) => name)
        .sort();
    const lint = required(true).find(({ name }) => name === 'lint');
    assert.ok(lint);
    const { tree } = new Checkout(clone);
    const passed = {
      job: lint,
      counts: emptyCounts(),
      problem: undefined,
      output: '',
      seconds: 1,
      cpuSeconds: 1,
    };
    recordOutcome(passed, tree);

    assert.deepEqual(names(true), ['build', 'types']);
    assert.deepEqual(names(false), ['build', 'lint', 'types']);
    recordOutcome({ ...passed, problem: 'ended with 1' }, tree);
    assert.deepEqual(names(true), ['build', 'lint', 'types']);
    recordOutcome(passed, tree);
    await writeFile(join(clone, 'old'), 'changed');
    assert.deepEqual(names(true), ['build', 'lint', 'types']);
  });
});
