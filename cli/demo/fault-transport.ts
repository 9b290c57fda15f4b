import type { Address } from '../../src/common/address.ts';
import type { Transport } from '../../src/transport/transport.ts';

/** A transport that can be cut: nothing passes to or from blocked addresses. */
export function faultTransport(
  inner: Transport,
  isBlocked: (address: Address) => boolean,
): Transport {
  return {
    open: (handlers) =>
      inner.open({
        onDatagram: (bytes, from) => {
          if (!isBlocked(from)) handlers.onDatagram(bytes, from);
        },
        onSendFailure: (to, failure, detail) => handlers.onSendFailure(to, failure, detail),
      }),
    send: (bytes, to) => {
      if (!isBlocked(to)) inner.send(bytes, to);
    },
    probe: (bytes, to) => {
      if (!isBlocked(to)) inner.probe(bytes, to);
    },
    close: () => inner.close(),
  };
}
