import assert from 'node:assert/strict';
import { backupsOf } from '../../../../src/core/backups/backup';
import type { Verdict } from '../../../../src/core/verdict/verdict';
import { rowFacts } from '../../../../src/sheets/row';
import { timeText } from '../../../../src/text/localTime';
import type { ClusterEntry } from '../../../../src/vscode/store/clusterStore';
import type { MissingState, MissingStore } from '../../../../src/vscode/store/missingStore';
import { missingNode } from '../../../../src/vscode/tree/missingNode';
import type { SheetNode } from '../../../../src/vscode/tree/nodes';
import { made } from '../../core/backups/files';

const NOW = new Date(2026, 4, 3, 10, 30);
const FROM = `from the backup of ${timeText(made(1).manifest.created, NOW)}`;
const none = (at: Date) => ({ objects: [], unlisted: [], hasData: false, at: at.getTime() });

/** Returns the texts of the heading and of the rows below it. */
function shown(state: MissingState, health = 'known'): string[] {
  const backups = backupsOf([made(1)]);
  const definition = { capabilities: { inside: { objectsScope: {} } } };
  const entry = { config: { name: 'prod' }, definition, backups, health: { state: health } };
  const store = { of: () => state, open: () => undefined, forget: () => undefined };
  const [heading] = missingNode(
    entry as unknown as ClusterEntry,
    { backup: backups[0] } as unknown as Verdict,
    store as unknown as MissingStore,
  ) as [SheetNode];
  return [heading, ...(heading.children as () => SheetNode[])()].map(({ sheet }) =>
    [sheet(NOW).title, ...rowFacts(sheet(NOW), NOW)].join(' | '),
  );
}

describe('The row of missing objects', () => {
  it('says from which backup and when nothing was missing, with the day if that was not today', () => {
    assert.deepEqual(shown({ losses: none(NOW) }), [
      'Find missing objects | none as of 10:30',
      `Nothing is missing | ${FROM} | as of 10:30`,
    ]);
    const yesterday = none(new Date(2026, 4, 2, 9, 5));
    assert.equal(
      shown({ losses: yesterday })[1],
      `Nothing is missing | ${FROM} | as of 2 May 09:05`,
    );
  });

  it('does not say that nothing is missing while it compares again', () => {
    assert.deepEqual(shown({ losses: none(NOW), isComparing: true }).slice(1), ['Comparing…']);
  });

  it('has no result for a cluster that can’t be reached', () => {
    assert.deepEqual(shown({ losses: none(NOW) }, 'unreachable'), [
      'Find missing objects | since the last backup',
      'Not known: the cluster can’t be reached',
    ]);
  });
});
