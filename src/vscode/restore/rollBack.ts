import type { ContentsItem } from '../../core/model/model';
import { selectorOf } from '../backup/createBackup';
import { chooseBackup, chooseItem, type ClusterArgument, type KindsOf } from '../commands/choose';
import { BACK_UP, filterOf } from '../commands/filters';
import type { Services } from '../services';
import { canRollBackTo, rollBackChoices } from './rollBackChoices';
import { restoreBackup } from './restoreBackup';

const rolledBackKinds: KindsOf = ({ contents }) => contents?.rollsBack ?? [];

/** Asks for a backup, and shows the plan that makes a stack or project what it was in that backup. */
export async function rollBack(
  services: Services,
  argument?: ClusterArgument & { item?: ContentsItem },
): Promise<void> {
  const question = 'Select an object to roll back';
  const { entry, item } = await chooseItem(services, argument, rolledBackKinds, question);
  const chosen = await chooseBackup(
    services,
    { entry },
    `Select a backup of ${item.name} from before the deploy. You see the plan first.`,
    filterOf((backup) => canRollBackTo(entry, backup, item.id), {
      text: `No usable backup of ${entry.config.name} contains ${item.name}.`,
      next: BACK_UP,
    }),
  );
  await restoreBackup(services, chosen, {
    dryRun: false,
    choices: rollBackChoices(selectorOf(item)),
  });
}
