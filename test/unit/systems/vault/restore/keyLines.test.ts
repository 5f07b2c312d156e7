import assert from 'node:assert/strict';
import { secondPlanChoices } from '../../../../../src/core/model/restoreChoices';
import { sealStatusSchema } from '../../../../../src/systems/vault/api/sys';
import { FORCE, keyLines } from '../../../../../src/systems/vault/restore/keyLines';
import { versionLine } from '../../../../../src/systems/vault/restore/plan';
import type { VaultFacts } from '../../../../../src/systems/vault/snapshot/facts';

const SOURCE = { sealType: 'shamir', shares: 5, threshold: 3, clusterId: 'a' };
const TARGET = { type: 'shamir', initialized: true, sealed: false, n: 5, t: 3, cluster_id: 'a' };
const TRANSIT = { type: 'transit', recovery_seal: true };

const lines = (source: VaultFacts, target: object, isForced: boolean) =>
  keyLines({ ...SOURCE, ...source }, sealStatusSchema.parse({ ...TARGET, ...target }), isForced);

describe('The keys in the plan of a Vault restore', () => {
  const cases: [
    title: string,
    source: VaultFacts,
    target: object,
    isForced: boolean,
    expected: RegExp,
  ][] = [
    ['the same cluster', {}, {}, false, /^info: The unseal keys from the time.*stay unsealed/m],
    ['a rekey', {}, {}, true, /^warning: .*only the keys from before the rekey/m],
    [
      'another cluster',
      { clusterId: 'b' },
      {},
      false,
      /^warning: .*of the backup's cluster.*seal themselves/m,
    ],
    [
      'an equal name without an ID',
      { clusterId: undefined, clusterName: 'x' },
      { cluster_name: 'x' },
      true,
      /If the backup is from another cluster/,
    ],
    ['another threshold', { threshold: 2 }, {}, false, /^warning: Restart each server/m],
    [
      'other numbers of recovery keys',
      { sealType: 'transit', shares: 7 },
      TRANSIT,
      false,
      /No restart is needed/,
    ],
    [
      'force with auto-unseal',
      { sealType: 'transit' },
      TRANSIT,
      true,
      /^blocker: .*Recovery keys do not help/m,
    ],
    [
      'auto-unseal into unseal keys',
      { sealType: 'transit' },
      {},
      false,
      /^blocker: .*another type of seal/m,
    ],
    ['unseal keys into auto-unseal', {}, TRANSIT, false, /^blocker: .*without a "seal" block/m],
    [
      'force of unseal keys into auto-unseal',
      {},
      TRANSIT,
      true,
      /can't be forced.*without a "seal" block/,
    ],
    ['another key service', { sealType: 'awskms' }, TRANSIT, false, /^blocker: .*awskms/m],
    [
      'force with an unknown seal',
      { sealType: undefined },
      {},
      true,
      /^blocker: .*does not show its type/m,
    ],
  ];
  for (const [title, source, target, isForced, expected] of cases) {
    it(`describes ${title}`, () => {
      const texts = lines(source, target, isForced).map(
        (line) => `${line.severity}: ${line.title}. ${line.detail ?? ''}`,
      );
      assert.match(texts.join('\n'), expected);
    });
  }

  it('offers force only after a refusal of the keys, and only once', () => {
    const items = lines({}, {}, false);
    assert.ok(!items.some(({ acceptable }) => acceptable));
    assert.deepEqual(secondPlanChoices({ items }, 'hashicorpVault.otherKeys'), { accept: [FORCE] });
    assert.equal(secondPlanChoices({ items }, 'hashicorpVault.denied'), undefined);
    assert.equal(
      secondPlanChoices({ items: lines({}, {}, true) }, 'hashicorpVault.otherKeys'),
      undefined,
    );
  });

  it('warns of an older target only', () => {
    assert.equal(versionLine('2.0.1', '1.21.4')?.severity, 'blocker');
    assert.equal(versionLine('2.0.1', '1.21.4', ['hashicorpVault.version'])?.severity, 'warning');
    assert.equal(versionLine('1.21.4', '2.0.1'), undefined);
  });
});
