/* Vault changes passwords in other systems. A restore brings back only Vault's side of such a change. */
import type { PlanLine } from '../../../core/model/plan';
import { applicableLines, warning } from '../../../core/model/planLines';
import { truncatedListText } from '../../../text/figures';

/** As `Capabilities.changeLines`. The database engine stores its accounts under these paths. */
export function rotationLines(changedPaths: readonly string[]): PlanLine[] {
  const changedIn = (folder: string) =>
    changedPaths.flatMap((path) => {
      const [, own, name] = /(?:^|\/)logical\/[^/]+\/([^/]+)\/([^/]+)$/.exec(path) ?? [];
      return own === folder ? (name ?? []) : [];
    });
  const connections = changedIn('config');
  const roles = changedIn('static-role');
  return applicableLines(
    connections.length > 0 &&
      warning(
        'hashicorpVault.afterRestore',
        `Vault's own password for a database may stop working: ${truncatedListText(connections)}`,
        'This applies if that is a connection whose password was rotated after the backup. Give its account a new password in the database, and run "vault write MOUNT/config/NAME password=NEW".',
      ),
    roles.length > 0 &&
      warning(
        'hashicorpVault.afterRestore',
        `Passwords that were rotated after the backup stop working: ${truncatedListText(roles)}`,
        'Vault hands out the earlier ones. For each of these static roles, run "vault write -f MOUNT/rotate-role/NAME".',
      ),
  );
}
