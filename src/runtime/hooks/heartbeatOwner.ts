import { hash } from 'node:crypto';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { advise, commandPart } from '../../core/advice';
import { agentErrors } from '../../core/agent/clusterProblem';
import type { AgentCluster } from '../../core/agent/ports';
import { messageOf } from '../../core/errors';
import { type MachineIdentity, machineIdentitySchema } from '../../core/model/machineIdentity';
import { areOtherHosts, isMachineNamed, isRenamedMachine } from '../../core/model/machineNames';
import type { Log } from '../../core/ports';
import { jsonRecordText, tryReadJsonRecord, writePrivateFile } from '../../host/fs/jsonRecord';
import { withFileTimeout } from '../../host/fs/smallFile';

const recordSchema = z.object({ version: z.literal(1), machine: machineIdentitySchema });

/**
 * Records that this machine calls a heartbeat. A clone finds its original's record, because it has all its files. Adding
 * the heartbeat again gives it another secret, and so a new record, whichever user runs the schedules.
 *
 * @throws `agent.heartbeatOfOther`
 */
export async function claimHeartbeat(
  { state, log }: { state: string; log: Log },
  { name, policy }: AgentCluster,
  address: string,
  machine: MachineIdentity,
): Promise<void> {
  const id = hash('sha256', JSON.stringify([policy.heartbeat, address])).slice(0, 16);
  const file = join(state, 'heartbeats', `${id}.json`);
  const owner = (await tryReadJsonRecord(file, recordSchema))?.machine;
  if (isDeepStrictEqual(owner, machine)) return;
  if (owner !== undefined && mayBeClone(machine, owner)) {
    throw agentErrors.heartbeatOfOther({
      message: `The heartbeat belongs to ${owner.name}, and this machine seems to be a clone. Its calls would hide a failure of the original.`,
      next: advise`Run ${commandPart('addRecipient', name)}, and select "Heartbeat". Enter the address of a new check, or the same address if this machine replaces the original.`,
    });
  }
  const text = jsonRecordText({ version: 1, machine });
  await withFileTimeout(file, () => writePrivateFile(file, text)).catch((error: unknown) =>
    log.debug(`${name}: the heartbeat's machine was not recorded: ${messageOf(error)}`),
  );
}

function mayBeClone(machine: MachineIdentity, owner: MachineIdentity): boolean {
  if (!areOtherHosts(machine, owner) || isRenamedMachine(machine, owner)) return false;
  // A container has the machine ID of its image.
  if (isMachineNamed(machine, 'container') && isMachineNamed(owner, 'container')) return false;
  // Another name alone is a rename, unless the network cards are known to differ.
  return (
    machine.id !== owner.id || (machine.hardware !== undefined && owner.hardware !== undefined)
  );
}
