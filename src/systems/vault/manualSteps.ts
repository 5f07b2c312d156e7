import type { ManualRestore, ManualStep } from '../../core/ports';
import { shellWord } from '../../text/escape';
import { addressProblem } from '../shared/http/address';
import { SEALED_SUMS } from '../shared/raft/product';
import { secretPrompt, tlsFileNeeds, tlsFlags } from '../shared/raft/toolCommands';
import { addressList, DEFAULT_ADDRESS } from './api/address';
import { vaultConnectionSchema } from './fields';
import { settingsFrom, type VaultProduct } from './products';

/** Returns the steps that restore a snapshot with the product's own tool. */
export function manualRestoreSteps(
  product: VaultProduct,
  { connection, plain, env }: ManualRestore,
): ManualStep[] {
  const { name, program, prefix } = product;
  const entry = vaultConnectionSchema.parse(connection);
  const named = settingsFrom(env, product)['ADDR'] ?? '';
  const [address = DEFAULT_ADDRESS] = addressList(
    entry.address ?? (addressProblem(named) === undefined ? named : []),
  );
  const call = (command: string, server: string) =>
    [program, command, `-address="$${server}"`, ...tlsFlags(entry)].join(' ');
  // A server can crash on an archive without this member.
  const restore = `tar -tzf ${plain} ${SEALED_SUMS} &&\n  ${call('operator raft snapshot restore', 'leader')}`;
  return [
    {
      title: 'Restore it: this replaces everything in the cluster',
      commands: [
        `server=${shellWord(address)}`,
        secretPrompt('Token that may restore', `${prefix}_TOKEN`),
        `leader=$(${call('read', 'server')} -field=leader_address sys/leader) &&`,
        `  ${restore} ${plain}`,
      ].join('\n'),
      needs: [
        `${program} and tar, and a token of the cluster that you restore into, with "update" on \`sys/storage/raft/snapshot*\`.`,
        {
          subject: name,
          text: 'the unseal keys or the auto-unseal key, and a login, all from the time of the backup.',
        },
        ...tlsFileNeeds(entry, name, address),
      ],
      note:
        'To restore into a new cluster, initialize and unseal it first, and change `server`. ' +
        'If this machine reaches the leader at another address, set `leader` to that. Afterwards, only the tokens of the backup work.',
    },
    {
      title:
        'Only after "could not verify hash file", and never with auto-unseal: force the restore',
      commands: `${restore} -force ${plain}`,
      note:
        "You need the backup's unseal keys afterwards. With auto-unseal, the servers would stay sealed, and recovery keys do not help: " +
        "use a cluster with the backup's auto-unseal key instead.",
    },
    {
      title: 'After a forced restore: unseal each server with the keys of the backup',
      commands: call('operator unseal', 'server'),
      note:
        'Wait until the server has sealed itself. Run this once for each key, then set `server` to the next server. ' +
        'If the right keys are refused, restart the server first. A server that stays unsealed needs these keys at its next start.',
    },
    {
      title: 'Check that the cluster serves requests',
      commands: [
        secretPrompt('Token from the time of the backup', `${prefix}_TOKEN`),
        `${call('read', 'server')} -field=policies auth/token/lookup-self`,
      ].join('\n'),
      note:
        "This must print the token's policies. If it fails with status 500 or finds no leader, look for failed audit devices in the log of the servers. " +
        'Also send a request to each mount of an external plugin.',
    },
  ];
}
