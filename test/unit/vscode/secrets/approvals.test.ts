import assert from 'node:assert/strict';
import type { ResolvedCluster } from '../../../../src/runtime/cluster/resolvedCluster';
import { swarmConnectionSchema } from '../../../../src/systems/docker/config/schema';
import { askApproval, assertApproved } from '../../../../src/vscode/secrets/approvals';
import type { Services } from '../../../../src/vscode/services';
import { dismiss, isDismissal } from '../../../../src/vscode/ui/dismissal';
import { expectError } from '../../../support/expectError';

const SECRETS = { parts: ['definitions', 'secrets'] };

function cluster(more: Partial<ResolvedCluster> = {}, dumps?: unknown[]): ResolvedCluster {
  return {
    connected: {
      name: 'prod',
      system: 'swarm',
      connection: { host: 'unix:///x', dumps },
      secrets: {},
    },
    backupFolder: '/vault',
    encryption: { kind: 'passphrase', passphrase: 'one' },
    decryption: {},
    ...more,
  };
}

/** A mock editor whose user gives this answer. */
function editor(answer: boolean) {
  const stored = new Map<string, string>();
  const asked: string[] = [];
  const services = {
    context: {
      secrets: {
        get: (key: string) => Promise.resolve(stored.get(key)),
        store: (key: string, value: string) => Promise.resolve(void stored.set(key, value)),
      },
    },
    ui: {
      confirm: async ({ detail, unabridged }: { detail?: string; unabridged?: string }) => {
        asked.push(unabridged ?? detail ?? '');
        if (!answer) dismiss();
      },
    },
  } as unknown as Pick<Services, 'context' | 'ui'>;
  return { services, asked, stored };
}

describe('Secrets and commands in a backup from the editor', () => {
  it('need no approval if there are none', async () => {
    const { services, asked } = editor(false);
    await askApproval(services, cluster(), undefined);
    assert.deepEqual(asked, []);
  });

  it('need no approval for the values that are stored by default, until the encryption changes', async () => {
    const { services } = editor(false);
    const connection = swarmConnectionSchema.parse({ host: 'unix:///x' });
    const connected = { ...cluster().connected, connection };
    await assertApproved(services, cluster({ connected }), undefined);
    const encryption = { kind: 'passphrase', passphrase: 'two' } as const;
    const changed = assertApproved(services, cluster({ connected, encryption }), undefined);
    await expectError(changed, 'editor.notAllowed');
  });

  it('include another image of restic and a bucket, but not the defaults', async () => {
    const { services, asked } = editor(false);
    const approve = (incremental: unknown) => {
      const connected = { ...cluster().connected, connection: { host: 'unix:///x', incremental } };
      return askApproval(services, cluster({ connected }), undefined);
    };
    await approve(true);
    await assert.rejects(approve({ image: 'own:1' }), isDismissal);
    await assert.rejects(approve({ repository: 's3://data/prod' }), isDismissal);
    assert.match(asked.join(), /own:1[^]*s3:..data.prod/);
  });

  it('are approved once, and again after the commands or the encryption change', async () => {
    const { services, asked, stored } = editor(true);
    const dumps = [{ service: 'db', command: 'pg_dumpall' }];
    const other = { encryption: { kind: 'passphrase', passphrase: 'two' } } as const;
    for (const [one, questions] of [
      [cluster(), 1],
      [cluster(), 1],
      [cluster({}, dumps), 2],
      [cluster(other, dumps), 3],
      [cluster(other, dumps), 3],
    ] as const) {
      await askApproval(services, one, SECRETS);
      assert.equal(asked.length, questions);
    }
    assert.match(asked[1] ?? '', /pg_dumpall \(service db\)/);
    assert.ok(![...stored.values()].some((value) => value.includes('two')));
  });

  it('need approval again if a key file changes, and the question shows its checksum', async () => {
    const { services, asked } = editor(true);
    const withKey = (text: string) => {
      const publicKeys = [{ path: '/keys/ops.asc', bytes: Buffer.from(text) }];
      return cluster({ encryption: { kind: 'openpgp', publicKeys } });
    };
    for (const [text, questions] of [
      ['one', 1],
      ['one', 1],
      ['two', 2],
    ] as const) {
      await askApproval(services, withKey(text), SECRETS);
      assert.equal(asked.length, questions);
    }
    assert.match(asked[0] ?? '', /\/keys\/ops\.asc \(SHA-256 7692c3ad3540bb80…\)/);
    assert.match(asked[1] ?? '', /\/keys\/ops\.asc \(SHA-256 3fc4ccfe745870e2…\)/);
  });

  it('block scheduled backups until the user has approved them', async () => {
    const { services } = editor(true);
    await expectError(assertApproved(services, cluster(), SECRETS), 'editor.notAllowed');
    await askApproval(services, cluster(), SECRETS);
    await assertApproved(services, cluster(), SECRETS);
  });

  it('are not approved if the user declines', async () => {
    const { services, stored } = editor(false);
    await assert.rejects(askApproval(services, cluster(), SECRETS), isDismissal);
    assert.equal(stored.size, 0);
  });
});
