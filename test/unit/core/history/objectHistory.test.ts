import assert from 'node:assert/strict';
import { ObjectHistory, versionsOf } from '../../../../src/core/history/objectHistory';
import type { Span } from '../../../../src/core/index/table';

describe('The history of an object', () => {
  it('lists each change once, with the backups between which it happened', () => {
    const history = new ObjectHistory();
    // The object's value on each day. `-` means absent, `?` means not covered by a partial backup.
    '?aab-?bb-'.split('').forEach((state, day) =>
      history.add({
        id: `backup ${day}`,
        created: `day ${day}`,
        isCovered: state !== '?',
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

  it('is the same from the spans of the index as from every backup', () => {
    const uncovered = [{ prefix: '', depth: 0, isCovered: false }];
    for (const states of ['??aaab--?-?bb?b-', '---a???', 'aaa?--?a', '?-?-?'])
      for (const undatedCount of [0, 2, 4]) {
        const history = new ObjectHistory();
        const spans: Span[] = [];
        const backups = states.split('').map((state, at) => {
          const backup = {
            id: `${at}`,
            created: `day ${at}`,
            ...(at < undatedCount && { undated: true as const }),
          };
          const object = /[-?]/.test(state)
            ? undefined
            : { kind: 'key', size: 1, fingerprint: state };
          history.add({ ...backup, isCovered: state !== '?', object });
          const continued = object && state === states[at - 1] ? spans.pop() : undefined;
          if (object) spans.push({ ...object, first: continued?.first ?? at, last: at });
          return { ...backup, sha256: '', coverage: state === '?' ? uncovered : undefined };
        });
        assert.deepEqual(versionsOf(backups, 'kv/a', spans), history.versions, states);
      }
  });

  /** `a1`: the definition `a` with the value 1. `a`: without its value. `*`: an unknown time. */
  function changesOf(states: string): string[] {
    const history = new ObjectHistory();
    for (const [day, state] of states.split(' ').entries()) {
      const fingerprint = state.replace('*', '');
      history.add({
        id: String(day),
        created: '',
        ...(state.endsWith('*') && { undated: true }),
        isCovered: true,
        object:
          fingerprint === ''
            ? undefined
            : { kind: 'secret', size: 0, fingerprint, baseFingerprint: state.charAt(0) },
      });
    }
    return history.versions.map(({ change, id, after }) => `${change} ${after?.id ?? ''}-${id}`);
  }

  it('has no version for a value that a backup lacks', () => {
    assert.deepEqual(changesOf('a a1 a a1 a'), ['added -0']);
    assert.deepEqual(changesOf('a1 a a2 b b3'), ['added -0', 'changed 0-2', 'changed 2-3']);
  });

  it('concludes no change from a backup without a known time', () => {
    assert.deepEqual(changesOf('a1* * a2 a2'), ['added -0', 'added -2']);
  });

  it('is empty if the object never existed', () => {
    const history = new ObjectHistory();
    history.add({ id: 'a', created: '', isCovered: true, object: undefined });
    assert.deepEqual(history.versions, []);
  });
});
