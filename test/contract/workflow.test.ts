import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { parse } from 'yaml';
import { repositoryRoot } from '../programs/folders';

interface Step {
  name: string;
}

describe('The workflow', () => {
  it('runs each step in one of its jobs', () => {
    const { all, areas } = createRequire(__filename)(join(repositoryRoot, 'test/steps.mjs')) as {
      all: Step[];
      areas: Map<string, Step[]>;
    };
    const text = readFileSync(join(repositoryRoot, '.github/workflows/ci.yml'), 'utf8');
    const { jobs } = parse(text) as {
      jobs: { linux: { strategy: { matrix: { area: string[] } } } };
    };
    const run = jobs.linux.strategy.matrix.area.flatMap(
      (area) => areas.get(area) ?? assert.fail(area),
    );
    assert.deepEqual(
      all.filter((step) => !run.includes(step)),
      [],
    );
  });
});
