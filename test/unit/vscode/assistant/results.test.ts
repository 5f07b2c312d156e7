import assert from 'node:assert/strict';
import { recordObject } from '../../../../src/systems/consul/contents/objects';
import { planResult } from '../../../../src/vscode/assistant/planTool';
import { shownProblem } from '../../../../src/vscode/assistant/problems';
import {
  pageOf,
  shownPath,
  shownRehearsal,
  shownTime,
} from '../../../../src/vscode/assistant/results';
import { change, itemisedPlan } from '../../../support/pages/samplePlans';
import { encode } from '../../../support/snapshots/msgpack';

describe('The results of the assistant’s tools', () => {
  it('have times with the offset of the zone', () => {
    const time = '2026-07-01T02:00:00.123Z';
    assert.equal(shownTime(time, { zone: 'Europe/Berlin' }), '2026-07-01T04:00:00+02:00');
    assert.equal(shownTime(time, { zone: 'America/St_Johns' }), '2026-06-30T23:30:00-02:30');
  });

  it('report a partial rehearsal as neither passed nor failed', () => {
    const shown = (isPartial: boolean) =>
      JSON.stringify(shownRehearsal({ at: 0, isGood: true, isPartial }, { zone: 'UTC' }));
    assert.match(shown(false), /"passed":true/);
    assert.match(shown(true), /"partial":"Not proved/);
    assert.doesNotMatch(shown(true), /passed/);
  });

  it('end a page of long paths early, and continue where it ended', () => {
    const paths = Array.from({ length: 60 }, (_, at) => `${at}/${'x'.repeat(9000)}`);
    const first = pageOf(paths, { limit: 200 }, shownPath);
    const offset = first.items.length;
    assert.ok(JSON.stringify(first).length < 21_000);
    assert.match(first.cut ?? '', new RegExp(`^${60 - offset} more.* to ${offset}\\.$`));
    const second = pageOf(paths, { offset }, shownPath);
    assert.match(second.items[0] ?? '', new RegExp(`^${offset}/x+… \\(cut\\)$`));
    assert.equal(second.cut, undefined);
  });

  it('hide the digest in the path of a legacy token', () => {
    const record = Buffer.concat([Buffer.from([4]), encode({ ID: 'guessable' })]);
    assert.equal(shownPath(recordObject(record).path), 'acl/token/secret-********');
  });

  it('never repeat the text of an error', () => {
    for (const code of ['http.status', 'core.unexpected', 'config.secretMissing', 'new.code']) {
      const shown = shownProblem({ code, category: 'failed', message: 'hunter2', next: 'hunter2' });
      assert.equal(shown.code, code);
      assert.doesNotMatch(JSON.stringify(shown), /hunter2/);
    }
  });

  it('leave out what a plan quotes, and list what can’t be restored first', () => {
    const quotes = { reason: 'hunter2', differences: ['Env: A=hunter2'] };
    const changes = [
      change('service/web', { action: 'update', ...quotes }),
      change('network/front', { action: 'leave' }),
      change('service/mail', { action: 'cannot', code: 'imageMissing', ...quotes }),
    ];
    const questions = [{ answer: 'node', title: 'hunter2', value: 'hunter2' }];
    const line = { code: 'swarm.runsAgain', title: 'Jobs run again', detail: 'hunter2', questions };
    const plan = { ...itemisedPlan(changes), items: [{ severity: 'warning' as const, ...line }] };
    const text = JSON.stringify(planResult(plan, {}, { zone: 'UTC' }));
    assert.match(text, /Jobs run again.*service\/mail","code":"imageMissing".*service\/web/);
    assert.doesNotMatch(text, /hunter2|network\/front/);
  });
});
