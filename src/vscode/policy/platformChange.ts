import type { RetentionOfKind, RetentionPolicy, RetentionSettings } from '../../core/ports';
import { retentionPolicyText } from '../../sheets/retention';
import { runOperation } from '../commands/runOperation';
import { definitionUri } from '../documents/definitionUris';
import type { PlannedChange } from './formSteps';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { fitDialog } from '../ui/messages/dialog';

/** Plans a change of a platform's own limits for one kind of environment. */
export async function planPlatformChange(
  services: Services,
  entry: ClusterEntry,
  { kind, policy }: { kind: RetentionOfKind; policy: RetentionPolicy },
  signal: AbortSignal,
  onSaved: (settings: RetentionSettings) => void,
): Promise<PlannedChange> {
  const cluster = await services.store.resolve(entry, 'storedOrPrompt');
  const change = { kind: kind.id, policy };
  const plan = await services.machines
    .of(entry)
    .call('planRetention', { cluster, change }, { signal });
  const title = `Retention of ${kind.title} on ${entry.config.name}`;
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
        `Change how many backups ${entry.config.name} keeps for ${kind.title}?`,
        [
          `From now on: ${retentionPolicyText(policy)}`,
          ...warnings.map((warning) => `${warning.title}.`),
        ],
        [
          `Until now: ${retentionPolicyText(kind.policy)}`,
          ...warnings.map(({ detail }) => detail),
          `This will be sent to the platform: ${line}`,
        ],
      ),
      buttons: ['Change Limits'],
    },
    save: async (abort) => {
      onSaved(
        await runOperation(services, entry, title, 'writeRetention', { cluster, plan }, { abort }),
      );
      // The listing says how long each backup stays.
      void services.hosted.refresh(entry);
    },
  };
}
