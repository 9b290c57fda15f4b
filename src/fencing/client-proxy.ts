import { AsyncLocalStorage } from './async-context.ts';
import { inContext } from './pg-call.ts';
import { type SqlClient, isDriver } from './sql-client.ts';

/* The client that a callback gets: the connection, with a guarded `query`. */

type Statement = Parameters<SqlClient['query']>;

/** The key of a proxy's connection. It is registered, for other copies of this module. */
const CONNECTION = Symbol.for('bellwether.fencing.connection');

/** The connection behind the client that a callback has got. */
export const connectionOf = (client: SqlClient): SqlClient =>
  (Reflect.get(client, CONNECTION) as SqlClient | undefined) ?? client;

/** The client with another `query`. It keeps all else, such as its class and its events. */
export function withQuery(client: SqlClient, guarded: (...call: Statement) => unknown): SqlClient {
  let query: unknown = (...call: Statement): unknown => {
    const bound = call.map(inContext) as Statement;
    return unrouted(() => guarded(...bound));
  };
  // An adapter may be frozen, so its proxy has a stand-in as the target.
  const proxy: SqlClient = new Proxy(
    isDriver(client) ? client : (Object.create(client) as SqlClient),
    {
      get(_, key): unknown {
        if (key === 'query') return query;
        if (key === CONNECTION) return client;
        const value: unknown = Reflect.get(client, key);
        if (typeof value !== 'function' || key === 'constructor') return value;
        return new Proxy(value, {
          apply(method, _this, all): unknown {
            const result = callHelper(proxy, key, (self) => Reflect.apply(method, self, all));
            // A method such as `on` returns its object, which must not be the bare connection.
            return result === client ? proxy : result;
          },
        });
      },
      set(_, key, value): boolean {
        if (key !== 'query') return Reflect.set(client, key, value);
        // On the connection, a wrapper round our `query` would call itself.
        query = value;
        return true;
      },
    },
  );
  return proxy;
}

/**
 * Chooses `this` for a method. The proxy guards its `this.query`, but a method of the user's class
 * needs the real object, because that alone has the private fields.
 */
function callHelper(proxy: SqlClient, key: PropertyKey, call: (self: object) => unknown): unknown {
  const client = connectionOf(proxy);
  const prototypes = prototypesOf(client);
  if (!isDriver(client)) return call(prototypes.length <= 1 ? proxy : client);
  const ofPg = prototypes.findLastIndex((one) => Object.hasOwn(one, 'query'));
  if (!prototypes.some((one, i) => i < ofPg && Object.hasOwn(one, key))) return call(proxy);
  routeQuery(client);
  return route.run(proxy, () => call(client));
}

function prototypesOf(object: object): object[] {
  const prototype = Reflect.getPrototypeOf(object);
  return prototype === null ? [] : [prototype, ...prototypesOf(prototype)];
}

/** The proxy through which the running method of a subclass of pg's Client was called. */
const route = new AsyncLocalStorage<SqlClient | undefined>();
const routed = new WeakSet<SqlClient>();

/** Sends the `this.query` of such a method to its proxy. Other callers notice no change. */
function routeQuery(client: SqlClient): void {
  if (routed.has(client)) return;
  routed.add(client);
  const bare = client.query.bind(client);
  client.query = (...call): ReturnType<SqlClient['query']> => {
    const proxy = route.getStore();
    return proxy && connectionOf(proxy) === client ? proxy.query(...call) : bare(...call);
  };
}

/** Runs our own code, whose statements must reach the connection even inside such a method. */
export const unrouted = <T>(work: () => T): T =>
  route.getStore() === undefined ? work() : route.run(undefined, work);
