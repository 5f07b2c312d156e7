import assert from 'node:assert/strict';
import {
  applyRetentionChange,
  policyOf,
  retentionSchema,
} from '../../../../../src/systems/upsun/policy/dataRetention';

const settingsOf = (stored: object | null) =>
  retentionSchema.parse({ data_retention: stored }).data_retention;

/** Returns what is sent if only the limit of manual backups is changed. */
function sentForLimit(stored: object | null, kind: string): unknown {
  const settings = settingsOf(stored);
  const policy = { ...policyOf(settings, kind).policy, manualCount: 4 };
  return JSON.parse(JSON.stringify(applyRetentionChange(settings, { kind, policy })));
}

describe("A change of one limit in Upsun's retention", () => {
  const schedule = [{ interval: '1d', count: 2 }];

  it('keeps the default schedule of production, also beside another limit', () => {
    assert.deepEqual(sentForLimit(null, 'production'), {
      production: { default_config: { manual_count: 4, schedule } },
    });
    assert.deepEqual(sentForLimit({ production: { max_backups: 10 } }, 'production'), {
      production: { max_backups: 10, default_config: { manual_count: 4, schedule } },
    });
  });

  it('starts no schedule that is off', () => {
    const off = { default_config: { manual_count: 4, schedule: [] } };
    assert.deepEqual(sentForLimit(null, 'staging'), { staging: off });
    const stored = { production: { default_config: { schedule: [] } } };
    assert.deepEqual(sentForLimit(stored, 'production'), { production: off });
  });

  it('keeps other environment types, and unknown members at every level', () => {
    const withLimit = (limit: number) => ({
      production: {
        max_backups: 0,
        region: 'eu',
        default_config: {
          manual_count: limit,
          live: true,
          schedule: [{ interval: '1w', count: 3, at: '04:00' }],
        },
      },
      preview: { max_backups: 3, region: 'us' },
    });
    assert.deepEqual(sentForLimit(withLimit(1), 'production'), withLimit(4));
  });
});
