import type { Logger } from '../common/logger.ts';
import type { Jobs } from '../jobs/jobs.ts';

/** The global one may be Bluebird, which forbids subclasses. */
const NativePromise = (async (): Promise<void> => {})().constructor as PromiseConstructor;

/** `await` calls the `then` of a subclass, but not that of a plain promise. */
class Watched<T> extends NativePromise<T> {
  onAwait: (() => void) | undefined;

  static override get [Symbol.species](): PromiseConstructor {
    return NativePromise;
  }

  // oxlint-disable-next-line unicorn/no-thenable -- it is a promise
  override then<A = T, B = never>(
    fulfilled?: ((value: T) => A | PromiseLike<A>) | null,
    rejected?: ((reason: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    if (fulfilled) this.onAwait?.();
    return super.then(fulfilled, rejected);
  }
}

/**
 * Logs once that the program waits for a job which only `close` can end. That keeps the server
 * behind it from starting, but is right in a program's last line, so it is no warning.
 */
export function logAwaitedJobs(logger: Logger, closing: AbortSignal): Jobs['handOut'] {
  let hasSaid = false;
  return (method, election, ended) => {
    if (hasSaid) return ended;
    const watched = new Watched<void>((resolve, reject) => void ended.then(resolve, reject));
    watched.onAwait = () => {
      if (hasSaid || closing.aborted) return;
      hasSaid = true;
      logger.info(
        { election },
        `the promise of node.${method}('${election}', …) resolves only when the node closes; if an await of it holds up your start, write void instead`,
      );
    };
    return watched;
  };
}
