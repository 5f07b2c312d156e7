import assert from 'node:assert/strict';
import { omittedLines } from '../../../../src/core/contents/omittedObjects';
import type { SnapshotReport } from '../../../../src/core/ports';
import { loginMethodGaps } from '../../../../src/systems/consul/loginMethods';

const FAILED = { names: [], failure: 'No response.' };

const reportWith = (facts: SnapshotReport['facts']) => ({ facts }) as SnapshotReport;

describe('Consul: login methods that could not be listed', () => {
  const report = reportWith({ authMethods: ['saved'] });

  it('are a gap, unless the version is known to save all of them', () => {
    const hasGap = (version?: string) => loginMethodGaps(report, FAILED, version).length > 0;
    const older = [undefined, '1.7.14', '1.8.9', '1.9.4+ent'];
    const fixed = ['1.8.10', '1.9.5', '1.10.0', '2.0.0'];
    assert.deepEqual([...older, ...fixed].filter(hasGap), older);
  });

  it('are added to the gap of the methods that binding rules name', () => {
    const withRule = reportWith({ authMethods: ['saved'], missingAuthMethods: ['named'] });
    const gaps = loginMethodGaps(withRule, FAILED, '1.8.7');
    assert.deepEqual(
      gaps.map(({ ids, text }) => [ids, text.includes(FAILED.failure)]),
      [[['acl/method/named'], true]],
    );
  });

  it('give a restore plan a warning about its safety backup, with the reason', () => {
    const lines = omittedLines(loginMethodGaps(report, FAILED, '1.8.7'));
    assert.deepEqual(
      lines.map(({ code, detail }) => [code, detail?.includes(FAILED.failure)]),
      [['core.safetyOmits', true]],
    );
  });
});
