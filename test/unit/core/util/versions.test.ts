import assert from 'node:assert/strict';
import { compareMinorVersions, compareVersions } from '../../../../src/core/util/versions';

describe('versions', () => {
  it('are ordered by their numbers, as each product writes them', () => {
    const ordered = [
      '',
      'v1.9.5',
      '1.10',
      '1.10.1+ent',
      '2.0.0_0123abcd',
      '17.06.2-ee-6',
      '18.09',
      '24',
    ];
    assert.deepEqual(ordered.toReversed().sort(compareVersions), ordered);
  });

  it('are the same with a suffix, and the same minor version with another patch', () => {
    assert.equal(compareVersions('1.15.0-rc1', '1.15'), 0);
    assert.equal(compareMinorVersions('19.03.15', '19.3.1'), 0);
  });
});
