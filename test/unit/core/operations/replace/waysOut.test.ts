import assert from 'node:assert/strict';
import type { RestoreRecord, WayOut } from '../../../../../src/core/model/restoreRecord';
import { awaitsLaterStep, waysOutOf } from '../../../../../src/core/operations/replace/waysOut';
import type { Place } from '../../../../../src/core/ports';

const VOLUME = 'volume/node1/data';

const filesOfVolume = (...paths: string[]): Place => ({
  id: VOLUME,
  paths,
  isReplaced: true,
  savedAs: VOLUME,
  savedFiles: paths.map((path) => VOLUME + path),
});

const NOTHING_UNFINISHED: RestoreRecord = {
  version: 1,
  id: '0'.repeat(26),
  since: '2026-01-01T00:00:00.000Z',
  hasEnded: true,
  users: [],
  marks: [],
  completed: [],
  finish: [],
  back: [],
};

/** Returns the record after a restore of `place` has failed. */
function afterFailure(place: Place, safetyBackup: string, earlier: RestoreRecord): RestoreRecord {
  const finish = { backup: 'nightly', choices: {} };
  const ways = waysOutOf({ places: [place], finish, safetyBackup, objects: [] }, earlier);
  const mark = { id: place.id, paths: place.paths, isSaved: true };
  return { ...earlier, ...ways, marks: [...earlier.marks, mark] };
}

const steps = (ways: readonly WayOut[]) =>
  ways.map(({ backup, choices }) => [backup, ...(choices.only ?? []).map(({ name }) => name)]);

describe('Going back after two failed restores of files', () => {
  const first = afterFailure(filesOfVolume('/a'), 'safety1', NOTHING_UNFINISHED);

  it('needs only the first safety backup if both wrote the same file', () => {
    const { back } = afterFailure(filesOfVolume('/a'), 'safety2', first);
    assert.deepEqual(steps(back), [['safety1', 'node1/data/a']]);
  });

  it('restores the second safety backup and then the first, if the second restore wrote another file too', () => {
    const { back } = afterFailure(filesOfVolume('/a', '/b'), 'safety2', first);
    assert.deepEqual(steps(back), [
      ['safety2', 'node1/data/a', 'node1/data/b'],
      ['safety1', 'node1/data/a'],
    ]);
  });

  it('keeps the programs stopped between the two steps', () => {
    const record = afterFailure(filesOfVolume('/a', '/b'), 'safety2', first);
    const markOfFirst = { id: VOLUME, paths: ['/a'] };
    const waits = record.back.map((finish) => awaitsLaterStep(markOfFirst, { finish }, record));
    assert.deepEqual(waits, [true, false]);
  });
});
