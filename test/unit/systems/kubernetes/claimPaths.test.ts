import assert from 'node:assert/strict';
import { aroundDatabases, leftOutTest } from '../../../../src/systems/shared/excludedPaths';

describe('The paths that are left out of a claim', () => {
  const leftOut = (
    paths: string[],
    ...[patterns, found, dumped]: [string[], string[], Parameters<typeof aroundDatabases>[3]]
  ) => {
    const isLeftOut = leftOutTest(aroundDatabases('volume/a/b', patterns, found, dumped).excluded);
    return paths.filter((path) => isLeftOut(path, false));
  };

  it("are never a part of a server's folder", () => {
    const paths = ['a.log', 'my [db]/a.log', 'my [db]/base/a.log', 'old/PG_VERSION'];
    assert.deepEqual(
      leftOut(paths, ['*.log', 'base/', '/old'], ['my [db]', 'my [db]/base', 'old'], []),
      ['a.log', 'old/PG_VERSION'],
    );
    assert.deepEqual(leftOut(paths, ['*.log'], [''], []), []);
  });

  it('are never the files of a dumped database, which its load replaces', () => {
    const dumped = {
      mount: { path: '', target: '/data' },
      folder: '/data/var/db',
      files: ['app.db*'],
    };
    assert.deepEqual(
      leftOut(['var/db/app.db', 'var/db/app.db-wal', 'x.db'], ['var/', '*.db'], [], [dumped]),
      ['x.db'],
    );
  });

  it('include a log of SQLite only together with its database', () => {
    assert.deepEqual(leftOut(['a.db-wal', 'b.db', 'b.db-wal'], ['*-wal', 'b.db'], [], []), [
      'b.db',
      'b.db-wal',
    ]);
  });
});
