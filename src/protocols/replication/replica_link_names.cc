// The names by which logs and ROLE show the state of a ReplicaLink.
#include "protocols/replication/replica_link.h"

namespace banyan::replication {

using State = LinkState;

const char* to_string(State state) {
  switch (state) {
    case State::none:
      return "none";
    case State::connect:
      return "connect";
    case State::connecting:
      return "connecting";
    case State::ping_sent:
      return "ping_sent";
    case State::auth_sent:
      return "auth_sent";
    case State::port_sent:
      return "port_sent";
    case State::ip_sent:
      return "ip_sent";
    case State::capa_sent:
      return "capa_sent";
    case State::version_sent:
      return "version_sent";
    case State::compression_sent:
      return "compression_sent";
    case State::psync_sent:
      return "psync_sent";
    case State::awaiting_snapshot:
      return "awaiting_snapshot";
    case State::receiving_snapshot:
      return "receiving_snapshot";
    case State::loading_snapshot:
      return "loading_snapshot";
    case State::streaming:
      return "streaming";
  }
  return "unknown";
}

const char* role_name(State state) {
  switch (state) {
    case State::none:
      return "none";
    case State::connect:
      return "connect";
    case State::connecting:
      return "connecting";
    case State::ping_sent:
    case State::auth_sent:
    case State::port_sent:
    case State::ip_sent:
    case State::capa_sent:
    case State::version_sent:
    case State::compression_sent:
    case State::psync_sent:
      return "handshake";
    case State::awaiting_snapshot:
    case State::receiving_snapshot:
    case State::loading_snapshot:
      return "sync";
    case State::streaming:
      return "connected";
  }
  return "unknown";
}

}  // namespace banyan::replication
