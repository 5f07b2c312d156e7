import { defined } from '../../core/util/defined';
import { connectToHost, installAndConnect } from '../../flows/setup/addServer';
import { commands } from '../../ids';
import { readLastContact, removeServer as removeFromList } from '../../servers/serverList';
import { uncopiedText } from '../../sheets/silence';
import { listText } from '../../text/figures';
import { recoverOn } from '../clusters/recoverFromLocation';
import type { ClusterArgument } from '../commands/choose';
import type { ServerMachine } from '../machines/serverMachine';
import type { Services } from '../services';
import { dismiss } from '../ui/dismissal';
import { fitDialog } from '../ui/messages/dialog';
import { notify } from '../ui/messages/notify';
import { serverCaller } from './addServer';
import { connectWith, logIn } from './logIn';
import { fullNameOf } from '../../core/model/machineNames';

/** *Connect to Server*: unlike the attempts in the background, it can ask for a password or about a host key. */
export async function connectServer(services: Services, argument?: ClusterArgument): Promise<void> {
  const machine = await chooseServer(services, argument, 'Select a server to connect to');
  await connectWith(services, await logIn(services, machine.listed));
}

/** *Update Server…*: installs this extension's version. */
export async function updateServer(services: Services, argument?: ClusterArgument): Promise<void> {
  const machine = await chooseServer(services, argument, 'Select a server to update');
  const caller = { ...serverCaller(services, 'Update Server'), keepsFitting: false };
  await installAndConnect(caller, machine.listed);
  void services.ui.info(`${machine.server} is up to date.`);
}

/** *Remove Server…*: changes nothing on the server. */
export async function removeServer(services: Services, argument?: ClusterArgument): Promise<void> {
  const { machines, store, ui } = services;
  const machine = await chooseServer(services, argument, 'Select a server to remove');
  const locations = [...(await rememberedLocations(services, machine)).keys()];
  const dialog = fitDialog(
    `Remove the server ${machine.server} from the list?`,
    [
      'Its backups, copies and schedules are kept.',
      locations.length > 0 && 'This machine deletes its record of where the copies are.',
    ],
    locations,
  );
  await ui.confirm({ ...dialog, accept: 'Remove Server' });
  await removeFromList(machines.local.folders, machine.listed);
  await store.reload();
}

/** *Recover on a New Server…*: leads from the copies of a lost server to a restore plan on another. */
export async function recoverServer(services: Services, argument?: ClusterArgument): Promise<void> {
  const lost = await chooseServer(services, argument, 'Select the lost server');
  const title = `Recover the Clusters of ${lost.server}`;
  const items = [...(await rememberedLocations(services, lost))].map(([at, clusters]) => ({
    icon: 'cloud',
    label: at,
    description: `copies of ${listText(clusters)}`,
    at,
  }));
  const contact = await readLastContact(services.machines.local.folders, lost.listed);
  const detail = uncopiedText(contact?.clusters ?? []);
  // Always asked, because the lost server has named these addresses.
  const other = { icon: 'edit', label: 'Another Location…', at: undefined, ...defined({ detail }) };
  const picked = await services.ui.pick([...items, other], {
    title,
    placeHolder: 'Select a location with its copies',
  });
  const { machine } = await connectToHost(serverCaller(services, title));
  await recoverOn(services, machine, picked.at, contact?.machine && fullNameOf(contact.machine));
}

/** Returns the names of the clusters, by the address of each location. */
async function rememberedLocations(
  { machines }: Services,
  { listed }: ServerMachine,
): Promise<Map<string, string[]>> {
  const { clusters = [] } = (await readLastContact(machines.local.folders, listed)) ?? {};
  const names = new Map<string, string[]>();
  for (const { name, locations } of clusters)
    for (const at of locations) names.set(at, [...(names.get(at) ?? []), name]);
  return names;
}

async function chooseServer(
  { machines, ui }: Services,
  argument: ClusterArgument | undefined,
  placeHolder: string,
): Promise<ServerMachine> {
  const name = argument?.server ?? argument?.entry?.server;
  if (name !== undefined) return machines.serverNamed(name);
  const items = machines.servers.map((machine) => ({
    icon: 'server',
    label: machine.server,
    description: machine.listed.address,
    machine,
  }));
  if (items.length > 0) return (await ui.pick(items, { placeHolder })).machine;
  notify(ui.info, 'There is no server yet.', ['Add Server…', commands.addServer]);
  dismiss();
}
