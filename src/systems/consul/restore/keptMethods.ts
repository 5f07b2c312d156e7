import type { RestorePlanItem } from '../../../core/model/plan';
import { applicableLines, blocker, info, unlessAccepted } from '../../../core/model/planLines';
import type { WholeRestoreRequest } from '../../../core/ports';
import { truncatedListText } from '../../../text/figures';
import type { LoginMethod } from '../api/apiSchemas';
import type { ConsulClient } from '../api/client';
import { loginMethodPath, mayBeLeftOut, readLoginMethods, savesAllMethods } from '../loginMethods';
import { listFact } from '../snapshot/report';

/** The cluster's login methods that Consul has left out of a backup. The restore adds them to the snapshot. */
export interface KeptMethods {
  methods: LoginMethod[];
  /** Why methods that the backup or the safety backup may lack could not be read. */
  failure?: string | undefined;
}

/** @param version of the cluster */
export async function readKeptMethods(
  client: ConsulClient,
  { content, manifest }: WholeRestoreRequest,
  version: string | undefined,
  signal: AbortSignal,
): Promise<KeptMethods> {
  const saved = listFact(content.facts, 'authMethods');
  // Every version saves at least one method.
  const mayLack =
    content.notUnderstood === undefined &&
    saved.length > 0 &&
    !savesAllMethods(manifest?.system.version);
  if (!mayLack && savesAllMethods(version)) return { methods: [] };
  const { methods, failure } = await readLoginMethods(
    client,
    (names) => (mayLack ? names : mayBeLeftOut(names, version)),
    { stale: false, signal },
  );
  const named = new Set([
    ...listFact(content.facts, 'missingAuthMethods').map(loginMethodPath),
    ...(manifest?.gaps ?? []).flatMap(({ ids = [] }) => ids),
  ]);
  const wasLeftOut = ({ Name, CreateIndex }: LoginMethod) =>
    !saved.includes(Name) &&
    (named.has(loginMethodPath(Name)) ||
      // Imported files and early backups do not name what they lack.
      (saved.length === 1 && CreateIndex <= (content.identity.index ?? 0)));
  return { methods: mayLack ? methods.filter(wasLeftOut) : [], failure };
}

export function keptMethodItems(
  { methods, failure }: KeptMethods,
  accept: readonly string[] | undefined,
): RestorePlanItem[] {
  const names = methods.map(({ Name }) => Name);
  return applicableLines(
    failure !== undefined &&
      unlessAccepted(
        blocker(
          'consul.methodsUnread',
          "The restore may delete login methods permanently, because they can't be read",
          `Consul before 1.8.10 and 1.9.5 leaves them out of its snapshots. ${failure} Check that "consul acl auth-method list" and "read" work with the same address and token.`,
          { acceptable: true },
        ),
        accept,
      ),
    names.length > 0 &&
      info(
        'consul.methodsKept',
        `Login methods that Consul has left out of the backup are kept: ${truncatedListText(names)}`,
        'They keep their present settings, and get the binding rules and tokens of the backup.',
        { keeps: names.map(loginMethodPath) },
      ),
  );
}
