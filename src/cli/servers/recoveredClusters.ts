import { untilCancelled } from '../../core/util/untilCancelled';
import type { Cli } from '../cli';
import type { CommandResult } from './commandProtocol';

/** A share that hangs must not delay `status` for a hint. */
const READ_TIMEOUT_MS = 2000;

/** Returns the clusters that this machine has taken over, or undefined if that is not known. */
export function recoveredClusters(cli: Cli): Promise<CommandResult['recovered']> {
  const timeout = AbortSignal.timeout(READ_TIMEOUT_MS);
  return untilCancelled(readRecovered(cli), timeout).catch(() => undefined);
}

async function readRecovered(cli: Cli) {
  const recovered: CommandResult['recovered'] = [];
  for (const { name, backupFolder } of (await cli.configuration()).clusters) {
    const folder = await cli.services.openFolder(backupFolder, cli.context.log);
    const takeover = await folder.records.takeover.read(name);
    if (takeover === undefined || takeover.awaitsRestore || takeover.isTest) continue;
    const { continues } = await folder.records.lineage.read(name);
    recovered.push({ name, writers: [...continues] });
  }
  return recovered;
}
