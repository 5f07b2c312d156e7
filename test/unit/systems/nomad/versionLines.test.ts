import assert from 'node:assert/strict';
import { versionLines } from '../../../../src/systems/nomad/restore/versionLines';

describe('whether a Nomad cluster can read a snapshot', () => {
  for (const [type, target, madeBy, expected] of [
    ['WrappedRootKeys', '1.8.4', undefined, 'blocker nomad.tooOld'],
    ['WrappedRootKeys', '1.10.0', undefined, 'info nomad.version'],
    ['WrappedRootKeys', '1.9.0', '1.11.3', 'blocker nomad.version'],
    ['JobSubmission', '1.6.5', undefined, 'blocker nomad.tooOld'],
    ['JobSubmission', '1.6.6', undefined, 'info nomad.version'],
    ['JobSubmission', '1.7.2', '1.7.7', 'blocker nomad.tooOld'],
    ['JobSubmission', '1.7.3+ent', '1.7.7', 'info nomad.version'],
    ['TimeTable', '1.9.2', '1.8.4', 'blocker nomad.tooOld'],
    ['TimeTable', '1.9.3', '1.8.4', 'info nomad.version'],
    ['Job', undefined, '1.11.3', 'blocker nomad.unknownTypes'],
    ['Unknown(40)', '1.11.3', undefined, 'blocker nomad.unknownTypes'],
    ['Unknown(40)', '1.11.3', '2.1.0', 'blocker nomad.unknownTypes'],
    ['Unknown(40)', '2.1.0', '2.1.3', 'info nomad.version'],
    ['Unknown(66)', '1.11.3', '1.11.3+ent', 'blocker nomad.unknownTypes'],
    ['Unknown(66)', '1.11.3+ent', '1.11.3+ent', 'info nomad.version'],
  ] as const) {
    it(`${type} from ${madeBy ?? 'a file'} into ${target ?? 'an unknown version'}: ${expected}`, () => {
      const content = {
        format: 'nomad',
        identity: {},
        totalSize: 0,
        contentBytes: 0,
        counts: {},
        facts: { recordTypes: [type] },
      };
      assert.deepEqual(
        versionLines(content, target, madeBy).map(({ severity, code }) => `${severity} ${code}`),
        [expected],
      );
    });
  }
});
