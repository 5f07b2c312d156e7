import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import type { RestoreChoices } from '../../../../src/core/model/model';
import {
  countActions,
  destructiveChanges,
  isChosen,
  nameProblem,
  conflictPolicyOf,
  selectorOf,
  selectorMatches,
  withBlockerAccepted,
  withAnswer,
  withChangesSelected,
  withName,
  withConflictPolicy,
} from '../../../../src/core/model/restoreChoices';
import { change } from '../../../support/pages/samplePlans';
import { statusCountsText } from '../../../../src/sheets/restoreChanges';

const NAMES = ['a', 'b', 'web_api', 'data'];
const changes = fc.uniqueArray(
  fc
    .record({
      kind: fc.constantFrom('service', 'volume', 'secret'),
      node: fc.constantFrom('n1', 'n2'),
      name: fc.constantFrom(...NAMES),
      group: fc.constantFrom(undefined, 'web', 'db'),
    })
    .map(({ kind, node, name, group }) =>
      change(kind === 'volume' ? `volume/${node}/${name}` : `${kind}/${name}`, {
        ...(group === undefined ? {} : { group }),
      }),
    ),
  { selector: ({ id }) => id, minLength: 1 },
);
const selector = fc.oneof(
  fc.constantFrom('web', 'db').map((name) => ({ kind: 'stack', name })),
  fc.record({ kind: fc.constantFrom('service', 'volume'), name: fc.constantFrom(...NAMES) }),
);
const choices: fc.Arbitrary<RestoreChoices> = fc.record(
  {
    only: fc.array(selector, { maxLength: 3 }),
    except: fc.array(fc.constantFrom('service/a', 'volume/n1/data', 'secret/b')),
  },
  { requiredKeys: [] },
);

describe('Selecting objects of a backup', () => {
  it('selects and deselects exactly the named objects, whatever was selected before', async () => {
    await fc.assert(
      fc.property(changes, choices, fc.nat(), fc.boolean(), (all, before, seed, chosen) => {
        const named = all.filter((_, i) => ((seed >> (i % 30)) & 1) === 1);
        const after = withChangesSelected(before, named, chosen);
        for (const one of all) {
          const expected = named.includes(one) ? chosen : isChosen(before, one);
          assert.equal(isChosen(after, one), expected, one.id);
        }
        // All other choices are unchanged.
        assert.deepEqual({ ...after, only: 0, except: 0 }, { ...before, only: 0, except: 0 });
      }),
    );
  });

  it('returns to the previous selection when a change is reverted', async () => {
    await fc.assert(
      fc.property(changes, choices, (all, before) => {
        const out = all.filter((one) => isChosen(before, one));
        const after = withChangesSelected(withChangesSelected(before, out, false), out, true);
        for (const one of all) assert.equal(isChosen(after, one), isChosen(before, one));
      }),
    );
  });

  it('gives each object a selector that matches no other', async () => {
    await fc.assert(
      fc.property(changes, (all) => {
        for (const one of all) {
          assert.deepEqual(
            all.filter((other) => selectorMatches(selectorOf(one), other)),
            [one],
          );
        }
      }),
    );
  });

  it('matches a stack, a name on any node, and the swarm itself', () => {
    const volume = change('volume/n1/data', { group: 'web', groupKind: 'stack' });
    assert.ok(selectorMatches({ kind: 'stack', name: 'web' }, volume));
    assert.ok(selectorMatches({ kind: 'volume', name: 'data' }, volume));
    assert.ok(!selectorMatches({ kind: 'volume', name: 'n2/data' }, volume));
    assert.ok(!selectorMatches({ kind: 'service', name: 'data' }, volume));
    assert.deepEqual(selectorOf(change('swarm')), { kind: 'swarm', name: 'swarm' });
  });
});

describe('The choices for a restore', () => {
  it('have a default conflict policy and overrides for single objects', () => {
    const all: RestoreChoices = { conflict: 'replace' };
    assert.equal(conflictPolicyOf({}, 'a'), 'skip');
    assert.equal(conflictPolicyOf(all, 'a'), 'replace');
    const own = withConflictPolicy(all, 'a', 'rename');
    assert.deepEqual(
      [conflictPolicyOf(own, 'a'), conflictPolicyOf(own, 'b')],
      ['rename', 'replace'],
    );
    assert.equal(conflictPolicyOf(withConflictPolicy(own, 'a', undefined), 'a'), 'replace');
  });

  it('set and clear new names, answers and accepted blockers', () => {
    const named = withName({}, 'a', ' x ');
    assert.deepEqual(named.rename, { a: 'x' });
    assert.deepEqual(withName(named, 'a', '  ').rename, {});
    assert.deepEqual(withAnswer({ answers: { b: '1' } }, 'a', '2').answers, { b: '1', a: '2' });
    assert.deepEqual(withAnswer({ answers: { b: '1' } }, 'b', '').answers, {});
    const accepted = withBlockerAccepted(withBlockerAccepted({}, 'a', true), 'a', true);
    assert.deepEqual(accepted.accept, ['a']);
    assert.deepEqual(withBlockerAccepted(accepted, 'a', false).accept, []);
  });

  it('report at once what is wrong with a new name', () => {
    const all = [
      change('service/a'),
      change('service/b', { target: 'c' }),
      change('volume/n1/a'),
      change('volume/n2/d'),
    ];
    const problem = (id: string, name: string) => {
      const one = all.find((other) => other.id === id);
      assert.ok(one);
      return nameProblem(all, one, name);
    };
    assert.equal(problem('service/a', ''), undefined);
    assert.equal(problem('service/a', 'b'), undefined);
    assert.equal(problem('service/a', 'x_y.z-1'), undefined);
    assert.match(problem('service/a', 'c') ?? '', /service\/b already has this name/);
    assert.match(problem('service/a', 'a') ?? '', /name in the backup/);
    // On another node the name is free.
    assert.equal(problem('volume/n1/a', 'd'), undefined);
    for (const bad of ['-a', 'a b', 'a/b', '..', 'ä', 'x'.repeat(64)]) {
      assert.ok(problem('service/a', bad), bad);
    }
  });
});

describe('The summary of a plan', () => {
  const all = [
    change('service/a'),
    change('service/b', { action: 'update', destructive: true }),
    change('service/c', { action: 'conflict', destructive: true }),
    change('service/d', { action: 'update', destructive: true, chosen: false }),
  ];

  it('counts the selected objects by action, and those that are not selected', () => {
    assert.deepEqual(countActions(all), {
      create: 1,
      update: 1,
      leave: 0,
      conflict: 1,
      cannot: 0,
      delete: 0,
    });
    assert.equal(statusCountsText(all), '1 create, 1 update, 1 conflict, 1 not chosen');
    assert.equal(statusCountsText([change('a', { chosen: false })]), '1 not chosen');
    assert.equal(statusCountsText([]), 'nothing chosen');
  });

  it('counts only changes that will be made as destructive', () => {
    assert.deepEqual(
      destructiveChanges(all).map(({ id }) => id),
      ['service/b'],
    );
  });

  it('counts the results', () => {
    const result = (id: string, kind: 'done' | 'failed' | 'notReached') => ({ id, result: kind });
    assert.equal(
      statusCountsText([result('a', 'failed'), result('b', 'done'), result('c', 'notReached')]),
      '1 done, 1 failed, 1 not started',
    );
  });
});
