import assert from 'node:assert/strict';
import { excludedEntryTest } from '../../../../../../src/systems/docker/data/volumePaths';
import { hasKeptFiles } from '../../../../../../src/systems/docker/restore/databases/keptFiles';

describe('The excluded files of a database in a mounted folder', () => {
  for (const name of ['office', 'büro']) {
    it(`are noticed before a load into "${name}" would delete them`, () => {
      const mount = { target: '/data', path: '' };
      const database = { mount, folder: `/data/${name}`, files: ['base', 'pg_wal'] };
      assert.equal(hasKeptFiles(database, excludedEntryTest([`/${name}/pg_wal`])), true);
      assert.equal(hasKeptFiles(database, excludedEntryTest([`/${name}/log`])), false);
    });
  }
});
