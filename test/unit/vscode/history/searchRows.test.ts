import assert from 'node:assert/strict';
import type { ClusterEntry } from '../../../../src/runtime/cluster/clusterEntry';
import { type HistoryMatch, unreadPart } from '../../../../src/core/search/searchResults';
import { coreErrors, toErrorInfo } from '../../../../src/core/errors';
import { SearchResults, type SearchRow } from '../../../../src/vscode/history/searchRows';

const entry = { key: 'prod', config: { name: 'prod' }, backups: [] } as unknown as ClusterEntry;
const backup = { id: 'ONE', created: '2026-03-01T12:00:00Z' };

function resultsOf(state: SearchResults['state'], ...matches: Partial<HistoryMatch>[]) {
  const results = new SearchResults(
    [{ entry, decryption: {} }],
    { text: 'x', secrets: false },
    true,
  );
  const periods = [{ first: backup, last: backup }];
  const usual = { path: 'kv/a', kind: 'key', by: 'value', periods, inNewest: null } as const;
  const isFinal = state === 'done';
  results.addMatches(0, { matches: matches.map((one) => ({ ...usual, ...one })), isFinal });
  results.state = state;
  return results;
}

const withChildren = (rows: SearchRow[]): SearchRow[] =>
  rows.flatMap((row) => [row, ...withChildren(row.children?.() ?? [])]);
const titlesOf = (results: SearchResults) =>
  withChildren(results.rows()).map(({ sheet }) => sheet.title);

describe('the rows of a search in all backups', () => {
  it('have different IDs, whatever the paths are', () => {
    const results = resultsOf('done', {}, { path: 'kv/a state' }, { path: 'kv/a ONE' });
    const ids = withChildren(results.rows()).map(({ id }) => id);
    assert.equal(new Set(ids).size, ids.length);
  });

  it('have raw records in one closed row at the end, and do not count them as objects', () => {
    const raw = { path: 'raw/Tombstone/1' };
    const results = resultsOf('done', raw, { path: 'service/web' });
    const [cluster] = results.rows();
    const rows = cluster?.children?.() ?? [];
    assert.deepEqual(
      rows.map(({ sheet, isExpanded = false }) => [sheet.title, isExpanded]),
      [
        ['web', true],
        ['Other data in the backups', false],
      ],
    );
    assert.equal(rows[1]?.children?.()[0]?.sheet.screenReaderTitle, raw.path);
    assert.deepEqual(cluster?.sheet.words, ['1 object']);
    assert.equal(results.summary(), 'Found "x" in 1 object.');
    assert.equal(
      resultsOf('done', raw).summary(),
      'Found "x" in no object, but in other data in the backups.',
    );
  });

  it('say "only" about a backup only if all others were searched', () => {
    assert.match(titlesOf(resultsOf('done', {})).join(), /Only \d Mar.*,Newest backup: unknown$/);
    const cancelled = resultsOf('cancelled', {});
    assert.match(titlesOf(cancelled).join(), /,a,\d Mar.*,Not fully searched$/);
    assert.match(cancelled.summary(), /was cancelled\. The results are incomplete/);
  });

  it('say whether and when an object that matches by its path changed', () => {
    const titleOf = (count: number, change: 'added' | 'changed' | 'removed') => {
      const last = { ...backup, change, ...(count > 0 && { after: backup }) };
      return titlesOf(resultsOf('done', { by: 'path', inNewest: true, changes: { count, last } }))
        .slice(2)
        .join();
    };
    assert.match(titleOf(0, 'added'), /^Unchanged since \d Mar[^,]*$/);
    assert.match(titleOf(2, 'changed'), /^Changed after \d Mar[^,]*$/);
    assert.match(titleOf(1, 'removed'), /^Deleted after \d Mar[^,]*$/);
    assert.match(titleOf(1, 'added'), /^Added after /);
    assert.match(titleOf(2, 'added'), /^Added again after /);
  });

  it('say in the summary that backups were left out', () => {
    const summaryWith = (error: Error) => {
      const results = resultsOf('done', {});
      results.addNotSearched(0, [unreadPart(toErrorInfo(error), ['TWO'])]);
      return results.summary();
    };
    assert.equal(resultsOf('done', {}).summary(), 'Found "x" in 1 object.');
    assert.match(summaryWith(coreErrors.needsPassphrase({ message: '' })), /are locked.*select/);
    assert.match(summaryWith(new Error('damaged')), /could not be read/);
  });
});
