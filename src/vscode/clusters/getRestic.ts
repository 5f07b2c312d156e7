import { type ClusterArgument, chooseMachine } from '../commands/choose';
import type { Machine } from '../machines/machine';
import type { Services } from '../services';
import { unlessDismissed } from '../ui/dismissal';
import { withProgress } from '../ui/progress';
import { progressAsText } from '../ui/progressText';

/** *Get Restic*: downloads it on a machine. Returns false if the user selects no machine. */
export async function getRestic(services: Services, argument?: ClusterArgument): Promise<boolean> {
  const machine = argument?.entry
    ? services.machines.of(argument.entry)
    : await unlessDismissed(
        chooseMachine(services, argument, 'Select the machine that needs restic'),
      );
  if (machine !== undefined) await download(services, machine);
  return machine !== undefined;
}

async function download({ ui }: Services, machine: Machine): Promise<void> {
  const { title } = await withProgress('Getting restic', ({ signal, report }) =>
    machine.call('getRestic', {}, { signal, progress: progressAsText(report) }),
  );
  void ui.info(`Installed ${title} on ${machine.server ?? 'this machine'}.`);
}
