import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { coreErrors, hasCode, messageOf } from '../../core/errors';
import type {
  RehearsalResult,
  RunContext,
  SelfRestoringSystem,
  StartRehearsalSystem,
} from '../../core/ports';
import { succeeds } from '../../core/util/catchErrors';
import type { Environment } from '../shared/http/settings';
import { checkIsolation, isolatedSocket, startIsolated } from '../shared/isolatedProgram';
import { waitOrExplainFailure, licenceVariable } from '../shared/rehearsalProgram';
import { NomadClient } from './api/client';
import { nomadErrors } from './errors';
import { lackingProviders } from './needs';
import { compareCounts } from './restore/check';
import { checkJobPlan, checkKeys } from './restore/probes';
import { sendRestore } from './restore/send';
import { versionLines } from './restore/versionLines';
import { keyRemarks, nomadFactsOf } from './snapshot/facts';
import { DEFAULT_PROVIDER } from './snapshot/keyring';
import { readStatus } from './status';

const SERVER = { title: 'Nomad', programs: ['nomad'], refuse: nomadErrors.noRehearsalServer };
const START_TIMEOUT_MS = 300_000;
const HOST = '127.0.0.1';
/** Nomad writes the plain snapshot to a temporary file, which must stay in memory too. */
const START_SCRIPT =
  'TMPDIR="$PWD/memory" exec nomad agent -config=nomad.json -data-dir="$PWD/memory/data"';

/** Without ACLs, no token of the backup is needed. Without schedulers, the restored jobs stay as they are. */
const SETTINGS = {
  name: 'rehearsal',
  bind_addr: HOST,
  advertise: { http: HOST, rpc: HOST, serf: HOST },
  disable_update_check: true,
  log_level: 'warn',
  consul: { auto_advertise: false, server_auto_join: false, client_auto_join: false },
  server: { enabled: true, bootstrap_expect: 1, num_schedulers: 0 },
};

export const checkRehearsal = (env: Environment): Promise<void> => checkIsolation(SERVER, env);

/** Starts a server without a network, because a restored leader may revoke tokens in Vault and Consul. */
export const startRehearsalSystem: StartRehearsalSystem<SelfRestoringSystem> = async (
  options,
  context,
) => {
  const { folder, env } = options;
  const { signal } = context;
  await checkRehearsal(env);
  const licence = await licenceVariable('NOMAD', env);
  const connection = { address: `unix://${isolatedSocket(SERVER, folder)}` };
  const client = await NomadClient.open(
    { name: 'rehearsal', system: 'nomad', connection, secrets: {} },
    {},
  );
  await writeFile(join(folder, 'nomad.json'), JSON.stringify(SETTINGS));
  const program = startIsolated(SERVER, folder, { script: START_SCRIPT, port: 4646, licence }, env);
  const stop = () => client.close().finally(program.stop);
  try {
    // Only a leader that has finished its start responds to a consistent read.
    const isReady = () => succeeds(client.text('/v1/jobs', { purpose: 'list its jobs', signal }));
    const failure = await waitOrExplainFailure(isReady, program.ended, signal, START_TIMEOUT_MS);
    if (failure !== undefined)
      throw SERVER.refuse({ message: `The Nomad of the rehearsal did not start: ${failure}` });
    const { status } = await readStatus(client, signal);
    const tooOld = versionLines(options.report, status.version, options.version).find(
      ({ code }) => code === 'nomad.tooOld',
    );
    if (tooOld !== undefined) throw SERVER.refuse({ message: `${tooOld.title}.` });
  } catch (error) {
    await stop();
    throw error;
  }
  return {
    title: 'a temporary Nomad server without a network',
    restoreAndCompare: () => restoreAndCompare(client, options, context),
    stop,
  };
};

async function restoreAndCompare(
  client: NomadClient,
  { report, open }: Parameters<StartRehearsalSystem>[0],
  context: RunContext,
): Promise<RehearsalResult> {
  try {
    await sendRestore(client, { stream: await open(), size: report.contentBytes }, context);
  } catch (cause) {
    if (!hasCode(cause, /^nomad\.restore/)) throw cause;
    // The snapshot was verified, so the fault may be this machine's.
    throw SERVER.refuse({
      message: messageOf(cause),
      next: 'Check that this machine has enough free memory, and that its "nomad" has the edition and version of the cluster.',
      cause,
    });
  }
  const counts = await compareCounts(client, report, context);
  const facts = nomadFactsOf(report);
  // Reading variables would not show this for a key that none of them uses.
  const [lost] = keyRemarks(facts);
  if (lost) throw coreErrors.checkAfterRestore({ message: `${lost.title}. ${lost.detail}` });
  const needsKeyService = lackingProviders(facts, [DEFAULT_PROVIDER]).length > 0;
  const keys = needsKeyService ? [] : await checkKeys(client, facts, context.signal);
  await checkJobPlan(client, context);
  const wrong = [...counts, ...keys].find(({ expected, found = expected }) => found !== expected);
  if (wrong !== undefined) {
    throw coreErrors.checkAfterRestore({
      message: `The restored data differs from the backup (${wrong.name}: ${wrong.expected} expected, ${wrong.found ?? 0} found).`,
    });
  }
  const restored = counts
    .filter(({ expected }) => expected > 0)
    .map(({ name, expected }) => [KINDS[name] ?? name, expected] as const);
  return {
    restored: Object.fromEntries(restored),
    notes: [
      'No job was run, and ACLs were not tried.',
      ...(needsKeyService
        ? [
            'Variables, writes and workload identities were not tried, because the root keys need their keyring provider.',
          ]
        : []),
      ...(report.notUnderstood === undefined
        ? []
        : [`Nothing was counted. ${report.notUnderstood}`]),
    ],
  };
}

const KINDS: Readonly<Record<string, string>> = {
  Job: 'job',
  Variables: 'variable',
  Namespace: 'namespace',
  Node: 'node',
};
