import type { EditedPolicy } from '../../core/config/editPolicy';
import { retentionPolicyOf } from '../../core/config/retentionPolicy';
import { definitionUri } from '../documents/definitionUris';
import { runOperation } from '../commands/runOperation';
import { ClusterPanels } from '../pages/clusterPanels';
import { FormPanel } from '../pages/formPanel';
import type { PlannedChange } from '../pages/formPanel';
import { fitDialog } from '../ui/messages/dialog';
import type { RetentionSettings } from '../../core/ports';

export const retentionPanels = new ClusterPanels(
  (...parts) => new RetentionPanel(...parts, 'Retention'),
);

/** Connects the form to a platform's own retention settings. */
export class RetentionPanel extends FormPanel {
  protected override async read(): Promise<void> {
    const cluster = await this.#resolve();
    const { signal } = this.abort;
    this.#show(
      await this.services.machines.of(this.entry).call('retention', { cluster }, { signal }),
    );
  }

  protected override async plan(edited: EditedPolicy, kind: string): Promise<PlannedChange> {
    const { services, shown, abort } = this;
    const change = { kind, policy: retentionPolicyOf(edited) };
    const params = { cluster: await this.#resolve(), change };
    const plan = await services.machines
      .of(this.entry)
      .call('planRetention', params, { signal: abort.signal });
    const kindTitle = shown.settings?.kinds.find(({ id }) => id === kind)?.title ?? kind;
    const title = `Retention of ${kindTitle} on ${shown.cluster}`;
    const [line = ''] = plan.request.split('\n');
    const warnings = plan.items.filter(({ severity }) => severity === 'warning');
    return {
      ...plan,
      diff: {
        title,
        before: definitionUri(`${title} (now)`, { of: 'retention', text: plan.before }),
        after: definitionUri(`${title} (after)`, { of: 'retention', text: plan.after }),
      },
      question: {
        ...fitDialog(
          `Change the retention of ${shown.cluster} for ${kindTitle}?`,
          warnings.map((warning) => `${warning.title}.`),
          [...warnings.map(({ detail }) => detail), `This will be sent to the platform: ${line}`],
        ),
        buttons: ['Send'],
      },
      save: async () => {
        const write = { cluster: await this.#resolve(), plan };
        this.#show(
          await runOperation(services, this.entry, title, 'writeRetention', write, this.abort),
        );
      },
    };
  }

  #show(settings: RetentionSettings): void {
    this.page.update({ settings, at: new Date().toISOString() });
  }

  #resolve() {
    return this.services.store.resolve(this.entry, 'storedOrPrompt');
  }
}
