import { addCopyLocation } from '../../core/config/edit';
import { type ClusterConfig, resolveConfigPath } from '../../core/config/parse';
import { isRemote, locationsOf, parseCopyAddress } from '../../core/copies/copyAddress';
import { isInside, samePath } from '../../core/util/paths';
import type { CallOptions, Connection } from '../../servers/workers/caller';
import type { ConfigWriter } from '../configWriter';
import type { Dialog } from '../dialog';
import { findLocation, type LocationPrompts } from './findLocation';

export type LocationCaller = { dialog: Dialog; machine: Connection } & LocationPrompts &
  ConfigWriter;

/** Asks for a location, tests it, and writes it into the configuration. Returns its address, or undefined if the user wants none. */
export async function addLocation(
  caller: LocationCaller,
  config: ClusterConfig,
): Promise<string | undefined> {
  const { name, file } = config;
  const found = await askTestedLocation(caller, config);
  if (found === undefined) return undefined;
  const { address, result } = found;
  await caller.changeConfig(file, (text) => addCopyLocation(text, name, address));
  if (result.note !== undefined) caller.dialog.note(result.note, 'warning');
  return address;
}

/** Asks until copies can be written to a location, and changes no configuration. @param known is tried first */
export function askTestedLocation(
  caller: LocationPrompts & Pick<LocationCaller, 'machine'>,
  { name, file, backupFolder }: ClusterConfig,
  known?: string,
) {
  const { machine } = caller;
  const test = async (address: string, options: CallOptions) => {
    const at = await machine.call('resolveAddress', { file, address });
    return machine.call('testLocation', { backupFolder, cluster: name, at }, options);
  };
  return findLocation(caller, test, known);
}

/** Returns why an address can't be a new location of a cluster. */
export function locationProblem(config: ClusterConfig, address: string): string | undefined {
  const parsed = parseCopyAddress(address);
  if (typeof parsed === 'string') return `${parsed}.`;
  const { name, file, backupFolder } = config;
  const at = isRemote(address) ? address : resolveConfigPath(file, address);
  const isSame = (other: string) => (isRemote(at) ? other === at : samePath(other, at));
  if (locationsOf(config).some(isSame)) return `${name} already has this location.`;
  const isInBackupFolder = !isRemote(at) && (isSame(backupFolder) || isInside(backupFolder, at));
  return isInBackupFolder ? 'Enter a folder outside the backup folder.' : undefined;
}
