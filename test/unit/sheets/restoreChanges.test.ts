import assert from 'node:assert/strict';
import {
  acceptNotices,
  canChooseConflictPolicy,
  canChooseNewName,
  changeSections,
  type ChangesView,
  changeTitle,
  DEFAULT_CHANGES_VIEW,
  groupChanges,
  statusCountsText,
  withPlannedActions,
  withResults,
} from '../../../src/sheets/restoreChanges';
import { restoreVerdict as verdict } from '../../../src/sheets/restore';
import { change, itemisedPlan } from '../../support/pages/samplePlans';

const CHANGES = [
  change('network/web_net', { group: 'web', groupKind: 'stack', action: 'leave' }),
  change('secret/key', { action: 'cannot', code: 'payloadMissing', reason: 'Never in a backup' }),
  change('service/web_api', {
    group: 'web',
    groupKind: 'stack',
    action: 'cannot',
    code: 'imageMissing',
    acceptable: true,
    reason: 'The image nginx:1 is not on this engine',
  }),
  change('service/app_db', { group: 'app', groupKind: 'stack' }),
  change('volume/n1/data', { action: 'conflict', differences: ['driver'] }),
];
const ids = (view = DEFAULT_CHANGES_VIEW) =>
  groupChanges(CHANGES, view).map(({ title, changes }) => [title, ...changes.map(({ id }) => id)]);

describe('The rows of a plan for selected objects', () => {
  it('show a secret that stays missing as such, and say which value comes from the backup', () => {
    const sections = changeSections([
      change('secret/a', { action: 'leave', code: 'payloadMissing' }),
      change('secret/b', { asks: { title: 'Value', given: true, stored: true } }),
    ]);
    assert.match(sections[0]?.title ?? '', /1 create, 1 missing/);
    assert.match(JSON.stringify(sections), /"badge":"Missing".*"flag":"from the backup"/);
  });

  it('are grouped by stack with ungrouped objects last, or by kind in the order of the plan', () => {
    assert.deepEqual(ids(), [
      ['Stack app', 'service/app_db'],
      ['Stack web', 'network/web_net', 'service/web_api'],
      ['In no stack', 'secret/key', 'volume/n1/data'],
    ]);
    assert.deepEqual(
      ids({ ...DEFAULT_CHANGES_VIEW, by: 'kind' }).map(([title]) => title),
      ['Networks', 'Secrets', 'Services', 'Volumes'],
    );
    assert.equal(
      groupChanges([change('policy/a')], { ...DEFAULT_CHANGES_VIEW, by: 'kind' })[0]?.title,
      'Policies',
    );
  });

  it('mention no stack if none of them is in one', () => {
    assert.equal(groupChanges([change('kv/a'), change('kv/b')])[0]?.title, 'All objects');
  });

  it('are filtered by words and by action, and keep the counts of the whole group', () => {
    assert.deepEqual(ids({ ...DEFAULT_CHANGES_VIEW, filter: 'NGINX engine' }), [
      ['Stack web', 'service/web_api'],
    ]);
    assert.deepEqual(ids({ ...DEFAULT_CHANGES_VIEW, statuses: ['conflict', 'create'] }), [
      ['Stack app', 'service/app_db'],
      ['In no stack', 'volume/n1/data'],
    ]);
    assert.deepEqual(ids({ ...DEFAULT_CHANGES_VIEW, filter: 'nothing' }), []);
    const [group] = groupChanges(CHANGES, { ...DEFAULT_CHANGES_VIEW, filter: 'nginx' });
    assert.equal(group?.counts, '1 keep, 1 blocked');
  });

  it('offer a conflict policy for a conflict, even if a default policy resolves it', () => {
    const conflict = change('volume/n1/data', { action: 'conflict', differences: ['driver'] });
    const replaced = { ...conflict, action: 'update' as const };
    assert.ok(canChooseConflictPolicy(conflict, {}));
    assert.ok(!canChooseConflictPolicy({ ...conflict, chosen: false }, {}));
    assert.ok(canChooseConflictPolicy(replaced, { conflict: 'replace' }));
    assert.ok(!canChooseConflictPolicy(replaced, {}));
    assert.ok(canChooseConflictPolicy(replaced, { conflicts: { 'volume/n1/data': 'replace' } }));
    assert.ok(!canChooseConflictPolicy(change('service/a'), { conflict: 'replace' }));
  });

  it('offer a new name only if renaming applies', () => {
    const conflict = change('service/a', { action: 'conflict' });
    assert.ok(!canChooseNewName(conflict, {}));
    assert.ok(canChooseNewName(conflict, { conflict: 'rename' }));
    assert.ok(canChooseNewName(conflict, { conflicts: { 'service/a': 'rename' } }));
    assert.ok(
      !canChooseNewName(conflict, { conflict: 'rename', conflicts: { 'service/a': 'skip' } }),
    );
    assert.ok(canChooseNewName(change('volume/n1/a', { renamable: true }), {}));
    assert.ok(!canChooseNewName(change('volume/n1/a', { renamable: true, action: 'leave' }), {}));
  });

  it('show the blockers that can be accepted, also after they were accepted', () => {
    const asked = (changes: typeof CHANGES, accept: string[]) =>
      acceptNotices(itemisedPlan(changes), { accept }).map(({ tone, code }) => [tone, code]);
    assert.deepEqual(asked(CHANGES, []), [['bad', 'imageMissing']]);
    assert.deepEqual(asked(CHANGES, ['imageMissing']), [['warning', 'imageMissing']]);
    assert.deepEqual(asked([], ['imageMissing']), [['warning', 'imageMissing']]);
  });

  it('are summed up in the verdict', () => {
    const told = verdict(itemisedPlan(CHANGES));
    assert.match(JSON.stringify(told.facts), /Creates.*To decide/);
    const title = (...changes: ReturnType<typeof change>[]) => verdict(itemisedPlan(changes)).title;
    assert.equal(title(change('service/a', { action: 'leave' })), 'Nothing to do');
    assert.equal(title(change('service/a', { chosen: false })), 'Nothing is chosen');
    assert.match(
      title(change('service/a', { action: 'cannot' })),
      /^None of the chosen objects can/,
    );
  });

  it('are not counted as unchanged if they could not be restored', () => {
    const plan = itemisedPlan([
      change('config/same', { action: 'leave' }),
      change('config/differs', { action: 'conflict' }),
      change('secret/lost', { action: 'cannot' }),
    ]);
    const results = withPlannedActions(plan, [
      { id: 'config/same', result: 'left' },
      { id: 'config/differs', result: 'left' },
      { id: 'secret/lost', result: 'notReached' },
    ]);
    assert.equal(statusCountsText(results), '1 unchanged, 2 not restored');
  });

  it('have the first slash only if they are paths on a machine', () => {
    assert.equal(changeTitle(change('folder/node1/srv/shop', { name: 'srv/shop' })), '/srv/shop');
    assert.equal(changeTitle(change('secret/kv/shop', { name: 'kv/shop' })), 'kv/shop');
    assert.equal(changeTitle(change('volume/node1/data', { name: 'data' })), 'data');
  });

  it('are counted and filtered by their results once those are known', () => {
    const results = withResults(CHANGES, [
      { id: 'service/app_db', result: 'failed' },
      { id: 'network/web_net', result: 'left' },
    ]);
    const told = (view: Partial<ChangesView>) =>
      groupChanges(results, { ...DEFAULT_CHANGES_VIEW, ...view }).map(
        ({ title, counts, changes }) => [title, counts, changes.length],
      );
    // The earlier filter is ignored, because it would hide a failure.
    assert.deepEqual(told({ statuses: ['conflict'] }), [
      ['Stack app', '1 failed', 1],
      ['Stack web', '1 unchanged, 1 not restored', 2],
      ['In no stack', '2 not restored', 2],
    ]);
    assert.deepEqual(told({ statuses: ['failed'] }), [['Stack app', '1 failed', 1]]);
  });
});
