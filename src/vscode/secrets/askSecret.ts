import type { SecretNeed } from '../../core/config/secrets';
import { dismiss, unlessDismissed } from '../ui/dismissal';
import { setupUiFor } from '../ui/machineUi';
import type { Ui } from '../ui/ui';
import { askPassphrase } from './askPassphrase';
import type { MachineSecrets } from './machineSecrets';

/**
 * Asks for the value of a secret. An empty value counts as a dismissal.
 *
 * @param name under which the secret will be stored
 */
export async function askSecret(
  plainUi: Ui,
  secrets: Pick<MachineSecrets, 'server' | 'tryPassphrase'>,
  need: SecretNeed,
  name: string,
): Promise<string> {
  const ui = setupUiFor(plainUi, secrets);
  const asking =
    need.opens === undefined
      ? ui.input({
          title: 'Cluster Backup: Enter Secret',
          prompt: `Enter the ${need.title}. It will be stored as "${name}" and used only for this purpose.`,
          password: true,
        })
      : askPassphrase(ui, need, secrets.tryPassphrase);
  const value = await unlessDismissed(asking);
  // A page that needed the secret shows this message as the reason why it has stopped.
  if (!value) dismiss(`The ${need.title} was not entered.`);
  return value;
}
