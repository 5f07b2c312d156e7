import { randomBytes } from 'node:crypto';
import { delimiter, dirname } from 'node:path';
import type { Members } from '../programs/hashicorp/members';
import { startNomad } from '../programs/nomad/server';
import { startVault } from '../programs/vault/server';
import { DAILY_POLICY, inThePast } from '../support/history/pastCluster';
import type { SampleCluster } from './sampleCluster';

const jobSource = (release: string): string => `job "shop" {
  group "web" {
    count = 2
    task "web" {
      driver = "docker"
      config {
        image = "shop.example.com/web:${release}"
      }
    }
  }
}
`;

/** Starts a server with a job and a variable. It has no client, so the job stays pending. */
export async function startNomadCluster(): Promise<SampleCluster> {
  const nomad = await startNomad({ version: 'newest' });
  return sampleOf('nomad', nomad, async (release) => {
    await nomad.cli(['job', 'run', '-detach', '-'], { input: jobSource(release) });
    await nomad.api('PUT', '/v1/var/nomad/jobs/shop', { Items: { key: `made up for ${release}` } });
  });
}

/** Starts a server with a KV secret. */
export async function startVaultCluster(): Promise<SampleCluster> {
  const vault = await startVault({ version: 'newest' });
  await vault.api('POST', '/v1/sys/mounts/secret', { type: 'kv-v2' });
  const sample = sampleOf('vault', vault, async (release) => {
    const data = { password: `made up for ${release}` };
    await vault.until('the new mount', () =>
      vault.api('PUT', '/v1/secret/data/shop/database', { data }),
    );
  });
  return {
    ...sample,
    hints: [
      { text: `If a restore of "vault" asks for the unseal key, enter ${vault.keys.join()}` },
    ],
  };
}

function sampleOf(
  system: string,
  cluster: Members,
  deploy: (release: string) => Promise<void>,
): SampleCluster {
  const { address, program, stop } = cluster;
  const prefix = system.toUpperCase();
  const entry = {
    system,
    address,
    token: { env: `${prefix}_TOKEN` },
    encryption: { passphrase: { env: `${prefix}_PASSPHRASE` } },
    policy: DAILY_POLICY,
  };
  return {
    name: system,
    entry,
    address,
    env: {
      ...cluster.env(),
      [`${prefix}_PASSPHRASE`]: randomBytes(16).toString('hex'),
      // A rehearsal looks for the program on PATH.
      PATH: [dirname(program), process.env['PATH']].join(delimiter),
    },
    addHistory: (target) =>
      inThePast(target, entry, async (past) => {
        await deploy('4.1');
        // The server writes the time into its snapshot, so this backup is not dated back.
        await past.backUp(new Date());
        await deploy('4.2');
      }),
    stop,
  };
}
