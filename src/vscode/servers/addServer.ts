import { tryParse } from '../../core/util/catchErrors';
import { addServer as runJourney, type ServerCaller } from '../../flows/setup/addServer';
import { commands } from '../../ids';
import { type Server, serverAt } from '../../servers/serverList';
import { counted } from '../../text/figures';
import { addClusterOn } from '../clusters/addCluster';
import type { ServerMachine } from '../machines/serverMachine';
import type { Services } from '../services';
import { dismiss } from '../ui/dismissal';
import { editorDialog } from '../ui/editorDialog';
import { notify } from '../ui/messages/notify';
import { connectWith, logIn } from './logIn';
import { findUnfinished } from '../../flows/setup/setupState';

/** *Add Server…*: connects and installs. A server without clusters is then set up. */
export async function addServer(services: Services): Promise<void> {
  await runJourney({
    ...serverCaller(services, 'Add Server'),
    showAdded({ machine, isEmpty, isNew, hasInstalled }) {
      const isUnchanged = !isNew && !hasInstalled;
      // The next question says more.
      if (isEmpty || isUnchanged) return;
      const clusters = counted(services.store.entriesOn(machine).length, 'cluster');
      notify(services.ui.info, `Added ${machine.server} with ${clusters}.`, [
        'Show Overview',
        commands.showOverview,
      ]);
    },
    findUnfinished: ({ machine }) =>
      findUnfinished(
        machine,
        services.store.entriesOn(machine).map(({ config }) => config),
      ),
    addCluster: ({ machine }) => addClusterOn(services, machine),
  });
}

export function serverCaller(
  services: Services,
  title: string,
): ServerCaller<{ machine: ServerMachine; isEmpty: boolean }> {
  const { context, log, machines, store, ui } = services;
  const dialog = editorDialog(ui, title);
  return {
    dialog,
    log,
    env: process.env,
    folders: machines.local.folders,
    distFolder: context.asAbsolutePath('dist'),
    keepsFitting: true,
    askAddress: (hosts, listed) => askAddress(services, title, hosts, listed),
    logIn: (server) => logIn(services, server),
    showWarning: (text) => dialog.note(text, 'warning'),
    throwDeclined: () => dismiss(),
    async connect(login) {
      const machine = await connectWith(services, login);
      const { entries = [], missing = [], problems = [] } = store.mirrorOf(machine) ?? {};
      return { machine, isEmpty: entries.length + missing.length + problems.length === 0 };
    },
  };
}

async function askAddress(
  services: Services,
  title: string,
  hosts: readonly string[],
  servers: readonly Server[],
): Promise<string> {
  const addresses = new Set([
    ...hosts.map((host) => `ssh://${host}`),
    ...servers.map(({ address }) => address),
  ]);
  const itemsOf = (address: string) => {
    const value = tryParse(() => serverAt(address, servers));
    if (value === undefined) return [];
    return {
      icon: 'server',
      label: value.address.replace('ssh://', ''),
      description: servers.includes(value) ? 'already added' : '',
      value,
    };
  };
  const server = await services.ui.pickOrType({
    title,
    placeHolder: 'Select a host, or enter USER@HOST',
    itemsFor: (typed) => {
      const known = [...addresses]
        .flatMap(itemsOf)
        .filter(({ label }) => label.toLowerCase().includes(typed.toLowerCase()));
      const items = new Map(
        [...[typed].flatMap(itemsOf), ...known].map((item) => [item.label, item]),
      );
      return items.size > 0
        ? [...items.values()]
        : [{ icon: 'info', label: 'Enter USER@HOST, or kubernetes://CONTEXT/NAMESPACE' }];
    },
  });
  return server.address;
}
