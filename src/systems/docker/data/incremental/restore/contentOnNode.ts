import type {
  ComparedPlace,
  HelperShell,
  RunContext,
  Survey,
  UnpackRequest,
} from '../../../../../core/ports';
import { isWorthComparingAhead } from '../../../../../restic/read/inPlace/comparedFiles';
import { lookAt, runScript } from '../../../../../restic/read/inPlace/helperFiles';
import type { ResticRoute } from '../../../cluster/preparation';
import type { HelperMount } from '../../../helperContainers/helperContainers';
import { withResticOn, type HelperHost } from '../backup/resticHelper';
import type { RepositoryContent } from './repositoryContent';
import { isHardware, type ResticPlace } from './resticPlace';
import type { Store } from '../../folders/write/deleteEntries';

/** A content that restic reads on a node. A place of any name is mounted at the path that the snapshot has. */
export class ContentOnNode {
  private readonly surveys = new Map<string, Survey>();

  constructor(
    private readonly host: HelperHost,
    readonly route: ResticRoute,
    private readonly content: RepositoryContent,
    private readonly context: RunContext,
  ) {}

  /**
   * Verifies the data that the restore needs, before programs stop. That is all of it, unless its place can be compared.
   *
   * @param findReplaced returns that place
   */
  async readAhead(
    findReplaced: () => Promise<ResticPlace | undefined>,
  ): Promise<{ store: Store; compared: ComparedPlace } | undefined> {
    const { route, content, context } = this;
    const reader = content.repositories();
    const place = isWorthComparingAhead(content.stored) ? await findReplaced() : undefined;
    const read = async (shell: HelperShell) => {
      const compared =
        place && (await reader.compareAhead(shell, this.requestFor(place, 'Comparing'), context));
      if (compared) return { store: place.store, compared };
      const request = this.requestFor(undefined, 'Reading the backup of');
      await reader.assertReadable((work) => work(shell), request, context);
      return undefined;
    };
    return !place && route.shared.isFree
      ? route.shared.use(read)
      : this.withShell(place?.store, read);
  }

  /** As `PlaceAccess.look`. */
  look({ store }: ResticPlace): ReturnType<typeof lookAt> {
    return this.withShell(store, (shell) =>
      lookAt(shell, this.content.stored, this.context.signal),
    );
  }

  /** A place is surveyed once. @param place undefined for one that is still to be created */
  async survey(place: ResticPlace | undefined, compares = false): Promise<Survey> {
    const { context } = this;
    const key = JSON.stringify([place?.store]);
    const request = { ...this.requestFor(place, 'Comparing'), compares };
    context.progress({ phase: request.phase });
    const survey =
      this.surveys.get(key) ??
      (await this.withShell(place?.store, async (shell) => {
        const standIn = {
          purpose: 'create a folder',
          script: 'mkdir -p "$1"',
          args: [request.path],
        };
        if (place === undefined) await runScript(shell, standIn, context.signal);
        return this.content.repositories().survey(shell, request, context);
      }));
    this.surveys.set(key, survey);
    return survey;
  }

  /** @param onRefused as in `UnpackRequest` */
  unpack(place: ResticPlace, onRefused?: () => void): Promise<void> {
    const request = { ...this.requestFor(place, 'Restoring'), onRefused };
    return this.withShell({ ...place.store, writable: true }, (shell) =>
      this.content.repositories().unpack(shell, request, this.context),
    );
  }

  private requestFor(place: ResticPlace | undefined, action: string): UnpackRequest {
    const { stored } = this.content;
    const devices: UnpackRequest['isLeftAlone'] = (_name, _live, saved) => isHardware(saved);
    return {
      ...stored,
      phase: `${action} ${stored.id}`,
      isMounted: this.route.mounts.length > 0,
      exclude: place?.exclude,
      isLeftAlone: place?.isLeftAlone ?? (stored.special > 0 ? devices : undefined),
    };
  }

  private withShell<T>(mount: HelperMount | undefined, work: (shell: HelperShell) => Promise<T>) {
    const mounts = mount ? [{ ...mount, target: this.content.stored.path }] : [];
    const { shared } = this.route;
    if (shared.canServe(mounts)) return shared.use(work);
    return withResticOn(this.host, [...this.route.mounts, ...mounts], this.context.signal, work);
  }
}
