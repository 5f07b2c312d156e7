import type { ManualRestore, ManualStep } from '../../../core/ports';
import { shellWord } from '../../../text/escape';
import { addressProblem } from '../../shared/http/address';
import { secretPrompt, tlsFileNeeds, tlsFlags } from '../../shared/raft/toolCommands';
import { DEFAULT_ADDRESS } from '../api/address';
import { nomadConnectionSchema } from '../api/fields';

/** After a restore, a client can keep its allocations, while the servers show those of the backup as running. */
export const RESTART_CLIENTS =
  'Restart the Nomad agent on each client, and check that your services respond';

/** Returns the steps that restore a snapshot with Nomad's own tool. Secrets are read without echo. */
export function manualRestoreSteps({
  connection,
  plain,
  env,
  backup,
}: ManualRestore): ManualStep[] {
  const entry = nomadConnectionSchema.parse(connection);
  const named = env['NOMAD_ADDR'] ?? '';
  const address = entry.address ?? (addressProblem(named) === undefined ? named : DEFAULT_ADDRESS);
  const region =
    entry.region ?? (address === (named || DEFAULT_ADDRESS) ? env['NOMAD_REGION'] : undefined);
  const flags = [
    `-address=${shellWord(address)}`,
    ...(region ? [`-region=${shellWord(region)}`] : []),
    ...tlsFlags(entry),
  ];
  const hasAcls = entry.token !== undefined || backup?.counts?.['ACLToken'] !== undefined;
  return [
    {
      title: 'Restore it: this replaces everything in the cluster',
      commands: [
        `nomad operator snapshot inspect ${plain}`,
        ...(hasAcls ? [secretPrompt('Management token', 'NOMAD_TOKEN')] : []),
        ...(entry.httpAuth === undefined ? [] : [secretPrompt('user:password', 'NOMAD_HTTP_AUTH')]),
        `nomad operator snapshot restore ${flags.join(' ')} ${plain}`,
      ].join('\n'),
      needs: [
        'nomad. With ACLs, also a management token of the cluster that you restore into, and one from the time of the backup.',
        ...tlsFileNeeds(entry, 'Nomad', address),
      ],
      note:
        'To restore into another cluster, change the address. Servers that are older than those of the backup may crash. ' +
        `Afterwards, only the tokens of the backup work. ${RESTART_CLIENTS}.`,
    },
  ];
}
