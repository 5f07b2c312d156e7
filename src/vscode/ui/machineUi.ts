import type { OnMachine } from '../../runtime/cluster/clusterEntry';
import type { InputOptions, Step, Ui } from './ui';

/** Returns prompts for the settings of a machine. Those for a server name it, and say where a secret is stored. */
export function setupUiFor(ui: Ui, on: OnMachine): Ui {
  const { server } = on;
  if (server === undefined) return ui;
  const titled = (step: Step) => ({ ...step, title: `${server}: ${step.title}` });
  const explained = <T extends Pick<InputOptions, 'prompt' | 'password'>>(options: T): T =>
    options.password
      ? {
          ...options,
          prompt: `${options.prompt ?? ''} It is stored on the server ${server}, in a file that only its user can read.`,
        }
      : options;
  return {
    ...ui,
    input: (options) => ui.input(explained(options)),
    inputStep: (step, options) => ui.inputStep(titled(step), explained(options)),
    pickStep: (step, ...rest) => ui.pickStep(titled(step), ...rest),
    pickManyStep: (step, ...rest) => ui.pickManyStep(titled(step), ...rest),
    busyStep: (step, ...rest) => ui.busyStep(titled(step), ...rest),
  };
}

/** Asks for a file on a machine, and returns its path there. */
export async function askFilePath(ui: Ui, { server }: OnMachine, title: string): Promise<string> {
  if (server === undefined) return (await ui.openFile({ title, openLabel: 'Choose' })).fsPath;
  return ui.input({
    title,
    prompt: `Enter the path of the file on the server ${server}.`,
    validateInput: (path) => (path.startsWith('/') ? undefined : 'Start the path with "/".'),
  });
}
