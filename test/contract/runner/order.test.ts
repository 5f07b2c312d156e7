import assert from 'node:assert/strict';
import { COMMITS_FOR_ALL, type Candidate, orderByNeed } from '../../runner/order';

const candidate = (name: string, fields: Partial<Candidate> = {}) => ({
  name,
  files: [`test/${name}.test.ts`],
  uses: new Set([`src/${name}.ts`]),
  covers: [`src/${name}/`],
  changed: [],
  passedAt: undefined,
  ...fields,
});
const order = (candidates: ReturnType<typeof candidate>[], commits = 0) =>
  orderByNeed(candidates, commits).map(({ name }) => name);

describe('The order of optional tests', () => {
  it('starts with changed tests, then their imports, then their areas', () => {
    const changed = ['src/area/deep/file.ts', 'src/import.ts', 'test/own.test.ts', 'README.md'];
    const candidates = ['other', 'area', 'import', 'own'].map((name) =>
      candidate(name, { changed }),
    );
    assert.deepEqual(order(candidates), ['own', 'import', 'area', 'other']);
  });

  it('goes on with those that have not passed for the longest time', () => {
    const candidates = [
      candidate('new', { passedAt: 9 }),
      candidate('old', { passedAt: 1 }),
      candidate('never'),
    ];
    assert.deepEqual(order(candidates), ['never', 'old', 'new']);
  });

  it('reaches every test in consecutive commits, also without records', () => {
    const candidates = Array.from({ length: 101 }, (_, index) => candidate(String(index)));
    const share = Math.ceil(candidates.length / COMMITS_FOR_ALL);
    const commits = Array.from({ length: COMMITS_FOR_ALL }, (_, index) => 2011 + index);
    const reached = commits.flatMap((count) => order(candidates, count).slice(0, share));
    assert.equal(new Set(reached).size, candidates.length);
  });
});
