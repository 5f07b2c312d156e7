import assert from 'node:assert/strict';
import { ObjectHistory } from '../../../../src/core/contents/history';

describe('The history of an object', () => {
  it('lists each change once, with the backups between which it happened', () => {
    const history = new ObjectHistory();
    // The object's value on each day. `-` means absent, `?` means not covered by a partial backup.
    '?aab-?bb-'.split('').forEach((state, day) =>
      history.add({
        id: `backup ${day}`,
        created: `day ${day}`,
        isComplete: state !== '?',
        object: /[-?]/.test(state) ? undefined : { kind: 'key', size: day, fingerprint: state },
      }),
    );
    assert.deepEqual(
      history.versions.map(({ change, created, after }) => [change, created, after?.created]),
      [
        ['added', 'day 1', undefined],
        ['changed', 'day 3', 'day 2'],
        ['removed', 'day 4', 'day 3'],
        ['added', 'day 6', 'day 4'],
        ['removed', 'day 8', 'day 7'],
      ],
    );
  });

  it('is empty if the object never existed', () => {
    const history = new ObjectHistory();
    history.add({ id: 'a', created: '', isComplete: true, object: undefined });
    assert.deepEqual(history.versions, []);
  });
});
