import assert from 'node:assert/strict';
import { change, itemisedPlan } from '../../support/pages/samplePlans';
import type { RestorePlan, PlanLine } from '../../../src/core/model/plan';
import { applicableEntries, noticeText } from '../../../src/core/model/sheet';
import { planNotices } from '../../../src/sheets/planLines';
import {
  replacedContentsSheet,
  restoreNotice,
  restoreVerdict as verdict,
} from '../../../src/sheets/restore';
import { conflictPolicyChoice } from '../../../src/sheets/restoreChanges';

const item = (severity: PlanLine['severity'], code: string): PlanLine => ({
  severity,
  code,
  title: code,
});

function plan(items: PlanLine[]): RestorePlan {
  return {
    cluster: 'prod',
    system: 'consul',
    source: 'a.snap',
    content: {
      format: 'consul',
      identity: {},
      servers: [],
      stats: [],
      totalSize: 0,
      counts: {},
      facts: {},
      contentBytes: 0,
    },
    current: { counts: {} },
    comparison: [],
    items,
    possible: !items.some((i) => i.severity === 'blocker'),
    safetyBackup: true,
    fingerprint: 'x',
  };
}

describe('A restore plan', () => {
  it('lists blockers first, then warnings, each in their original order', () => {
    const items = [
      item('info', 'a'),
      item('warning', 'b'),
      item('blocker', 'c'),
      item('warning', 'd'),
    ];
    assert.deepEqual(
      planNotices(items).map((i) => i.code),
      ['c', 'b', 'd', 'a'],
    );
  });

  it('claims no match if a warning says that a setting may differ', () => {
    const changes = [change('secret/key', { action: 'leave' })];
    const found = verdict({
      ...plan([item('warning', 'core.afterRestore')]),
      changes,
      possible: false,
    });
    assert.equal(found.tone, 'warning');
    assert.doesNotMatch(noticeText(found), /matches/);
  });

  it('says in one sentence whether the restore is possible', () => {
    assert.equal(verdict(plan([item('info', 'a')])).tone, 'good');
    const warned = verdict(plan([item('warning', 'a'), item('warning', 'b')]));
    assert.deepEqual(
      [warned.tone, warned.title],
      ['warning', 'Ready to restore, with a warning: a'],
    );
    const blocked = verdict(plan([item('warning', 'a'), item('blocker', 'b')]));
    assert.deepEqual([blocked.tone, blocked.title], ['bad', 'This restore is not possible']);
  });

  it('shows conflicts as information, not as an error', () => {
    const differing = ['config/a', 'config/b'].map((id) => change(id, { action: 'conflict' }));
    const same = change('config/c', { action: 'leave' });
    const told = verdict(itemisedPlan([...differing, same]));
    assert.deepEqual([told.tone, told.title], ['info', '2 objects have a conflict']);
    assert.equal(verdict(itemisedPlan([change('x/y', { action: 'cannot' })])).tone, 'bad');
  });

  it('is never called ready if it leaves out selected objects', () => {
    for (const action of ['conflict', 'cannot'] as const) {
      const told = verdict(itemisedPlan([change('config/a'), change('config/b', { action })]));
      assert.deepEqual(
        [told.tone, told.title],
        ['warning', 'Ready to restore, except for 1 object'],
      );
      assert.doesNotMatch(told.text ?? '', /no blockers/);
    }
    assert.equal(verdict(itemisedPlan([change('config/a')])).title, 'Ready to restore');
  });

  it('names what is deleted first, and counts the names that it leaves out', () => {
    const differences = { key: { added: 1, removed: 300, changed: 0 } };
    const differingPaths = { added: ['kv/a'], removed: ['kv/b', 'kv/c', 'kv/d'], changed: [] };
    const { sections } = replacedContentsSheet({ ...plan([]), differences, differingPaths });
    const notices = applicableEntries(applicableEntries(sections)[0]?.notices);
    assert.deepEqual(notices.map(noticeText), [
      'Deleted: 300 keys.\nkv/b\nkv/c\nkv/d\nand 297 more',
      'Created: 1 key.\nkv/a',
    ]);
  });

  it('selects a proposed answer only if it applies', () => {
    const options = ['a', 'b'].map((value) => ({ value, label: value }));
    const selected = (severity: PlanLine['severity'], more = {}) => {
      const questions = [{ answer: 'x', title: 'X', value: 'a', options, ...more }];
      const line = { ...item(severity, 'x'), questions };
      const notice = restoreNotice(plan([line]), line, {});
      return applicableEntries(notice?.questions)[0]?.value;
    };
    assert.equal(selected('info'), 'a');
    assert.equal(selected('blocker'), undefined);
    assert.equal(selected('info', { action: 'Use This' }), undefined);
  });

  it('offers the conflict policies of the plan, and selects the one that applies', () => {
    const shown = (more: Partial<RestorePlan>, choices = {}) => {
      const { value, options } = conflictPolicyChoice(itemisedPlan([], more), choices);
      return `${value} of ${options.map((one) => one.value).join()}`;
    };
    assert.equal(shown({}), 'skip of skip,replace,rename');
    assert.equal(shown({ conflictPolicies: ['replace', 'skip'] }), 'replace of skip,replace');
    assert.equal(
      shown({ conflictPolicies: ['replace', 'skip'] }, { conflict: 'skip' }),
      'skip of skip,replace',
    );
  });

  it('says in words what changes, with the largest change first', () => {
    const comparison = [
      { name: 'Node', title: 'Nodes', now: 1, after: 1 },
      { name: 'KVS', title: 'Keys', now: 9, after: 10 },
      { name: 'Txn', now: undefined, after: 2 },
      { name: 'Session', title: 'Sessions', now: 40, after: 0 },
    ];
    const [table] = applicableEntries(replacedContentsSheet({ ...plan([]), comparison }).tables);
    assert.deepEqual(
      table?.rows.map(({ cells }) => cells),
      [
        ['Sessions', 40, 0, { text: '40 fewer', value: -40 }],
        ['Txn', 'not known', 2, ''],
        ['Keys', 9, 10, { text: '1 more', value: 1 }],
        ['Nodes', 1, 1, { text: 'same number', value: 0 }],
      ],
    );
  });
});
