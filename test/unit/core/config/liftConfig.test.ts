import assert from 'node:assert/strict';
import { liftConfig } from '../../../../src/core/config/liftConfig';
import { OFF_MARK } from '../../../../src/core/config/offSettings';
import { parseConfig } from '../../../../src/core/config/parse';
import { withRehearsalsOn } from '../../../../src/core/config/rehearsalsOff';
import { systems } from '../../../../src/systems/registry';

const weekly = { every: '1w' };
const parse = (text: string) =>
  parseConfig(text, '/etc/cluster-backup.jsonc', { systems, defaultBackupFolder: '/backups' });

describe('The configuration of an earlier release', () => {
  it('gets today’s names, and keeps all other fields', () => {
    const written = { system: 'swarm', vault: './a', drill: weekly, policy: { manualCount: 3 } };
    const lifted = liftConfig(written);
    assert.deepEqual(lifted, {
      system: 'swarm',
      backupFolder: './a',
      policy: { manualCount: 3, rehearse: weekly },
    });
    assert.deepEqual(liftConfig(lifted), lifted);
    assert.deepEqual(written.policy, { manualCount: 3 });
  });

  it('takes each member of "rehearse" before that of "drill"', () => {
    const drill = { every: '1M', host: 'ssh://lab' };
    assert.deepEqual(liftConfig({ drill, policy: { rehearse: weekly } }), {
      policy: { rehearse: { every: '1w', host: 'ssh://lab' } },
    });
  });

  it('keeps a field that can’t be moved without a loss', () => {
    for (const written of [
      { vault: './a', backupFolder: './b' },
      { drill: '1w' },
      { drill: weekly, policy: 'none' },
      { drill: weekly, policy: { rehearse: null } },
    ])
      assert.deepEqual(liftConfig(written), written);
  });

  it('has its mistakes reported with the name and the line that they have in the file', () => {
    for (const [field, expected] of [
      ['"vault": ""', /"vault": The text is empty/],
      ['"drill": { "every": "soon" }', /"drill\.every": /],
      ['"drill": {}', /"drill\.every": /],
      ['"drill": "1w"', /"drill": Move this into "policy"/],
    ] as const) {
      const inEntry = `{ "clusters": { "a": { "system": "consul",\n${field} } } }`;
      for (const text of [`{\n${field} }`, inEntry]) {
        const [problem, ...more] = parse(text).problems;
        assert.match(problem?.message ?? '', expected);
        assert.deepEqual([problem?.line, more], [2, []]);
      }
    }
  });

  it('turns on the rehearsals that a recovery has left off as "drill"', () => {
    const text = `{ "clusters": { "a": {
      // "drill": {"every":"1w"}, ${OFF_MARK}
      "system": "consul"
    } } }`;
    const [before = assert.fail()] = parse(text).clusters;
    assert.deepEqual(before.off, [{ path: ['policy', 'rehearse'], value: weekly }]);
    const changed = withRehearsalsOn(text, before);
    assert.doesNotMatch(changed, /drill/);
    for (const turnedOn of [changed, text.replace('//', '')]) {
      const [after] = parse(turnedOn).clusters;
      assert.deepEqual([after?.policy, after?.off], [{ rehearse: weekly }, undefined]);
    }
  });
});
