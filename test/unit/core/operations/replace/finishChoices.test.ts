import assert from 'node:assert/strict';
import type { PlannedChange } from '../../../../../src/core/model/plan';
import { conflictPolicyOf } from '../../../../../src/core/model/restoreChoices';
import {
  finishChoices,
  MAX_NAMED_FILES,
} from '../../../../../src/core/operations/replace/finishChoices';
import type { Place } from '../../../../../src/core/ports';

const FILES: Place = { id: 'volume/a', paths: ['/docs'], isReplaced: false };

function changeOf(name: string, action: PlannedChange['action']): PlannedChange {
  return { id: `volume/${name}`, kind: 'volume', name, action, chosen: true };
}

describe('The choices that finish a restore', () => {
  it('replace the files that it creates, and no others', () => {
    const changes = [changeOf('a/docs/lost', 'create'), changeOf('a/docs/equal', 'leave')];
    const choices = finishChoices({}, changes, [FILES]);
    const policies = ['lost', 'equal', 'other'].map((name) =>
      conflictPolicyOf(choices, `volume/a/docs/${name}`),
    );
    assert.deepEqual(policies, ['replace', 'skip', 'skip']);
  });

  it('name the conflicts instead, if the files are too many', () => {
    const lost = Array.from({ length: MAX_NAMED_FILES + 1 }, (_, at) =>
      changeOf(`a/docs/${at}`, 'create'),
    );
    const changes = [...lost, changeOf('a/docs/newer', 'conflict')];
    const { conflict, conflicts } = finishChoices({}, changes, [FILES]);
    assert.deepEqual([conflict, conflicts], ['replace', { 'volume/a/docs/newer': 'skip' }]);
  });

  it('keep a volume that matched the backup, also with "replace"', () => {
    const changes = [changeOf('a', 'update'), changeOf('b', 'leave')];
    const place = { id: 'volume/a', change: 'volume/a', isReplaced: true };
    const choices = finishChoices({ conflict: 'replace' }, changes, [place]);
    assert.equal(conflictPolicyOf(choices, 'volume/b'), 'skip');
  });

  it('have the same answers, and the name that a copy has got', () => {
    const given = { conflict: 'rename', answers: { storageClass: 'fast' } } as const;
    const changes = [{ ...changeOf('a', 'create'), target: 'a-restored' }, changeOf('b', 'leave')];
    const place = { id: 'volume/a-restored', change: 'volume/a', isReplaced: false };
    assert.deepEqual(finishChoices(given, changes, [place]), {
      ...given,
      conflicts: {},
      rename: { 'volume/a': 'a-restored' },
    });
  });
});
