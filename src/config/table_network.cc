#include "config/specials.h"
#include "config/table.h"

namespace banyan::config {
namespace {

template <auto Field>
using Net = Path<&Settings::network, Field>;
template <auto Field>
using InTls = Path<&Settings::tls, Field>;

constexpr ChoiceName kTlsClientAuth[] = {
    {"no", int(TlsClientAuth::no)},
    {"yes", int(TlsClientAuth::yes)},
    {"optional", int(TlsClientAuth::optional)},
};

constexpr ChoiceName kTlsClientUser[] = {
    {"off", int(TlsClientUser::off)},
    {"CN", int(TlsClientUser::common_name)},
    {"URI", int(TlsClientUser::uri)},
};

// File names are read again even when the name is the same: the file may have changed.
constexpr Flag kFile = Flag::always_applied;
constexpr std::int64_t kUint32Max = std::numeric_limits<std::uint32_t>::max();

constexpr Setting kTable[] = {
    {.name = "bind",
     .kind = kBind,
     .flags = Flag::several_words,
     .summary = "The addresses to listen on. An address with the prefix `-` is skipped if the "
                "machine does not have it."},
    {.name = "bind-source-addr",
     .kind = optional_text<Net<&Network::bind_source_address>>(),
     .summary = "The local address from which this node connects to other nodes."},
    {.name = "port",
     .kind = integer<Net<&Network::port>>(0, 65535),
     .summary = "The TCP port for clients; 0 disables it."},
    {.name = "metrics-port",
     .kind = integer<Net<&Network::metrics_port>>(0, 65535),
     .summary =
         "The HTTP port for monitoring, which is opened on the addresses of `bind`. It serves "
         "`/metrics` for Prometheus and `/health` for load balancers; 0 disables it."},
    {.name = "tcp-backlog",
     .kind = integer<Net<&Network::backlog>>(0, kIntMax),
     .flags = Flag::immutable,
     .summary = "How many connections the kernel may queue until the server accepts them."},
    {.name = "unixsocket",
     .kind = optional_text<Net<&Network::unix_socket>>(),
     .flags = Flag::immutable,
     .summary =
         "The path of a Unix socket on which clients are accepted in addition to the TCP port."},
    {.name = "unixsocketperm",
     .kind = integer<Net<&Network::unix_socket_permissions>>(0, 0777, Notation::octal),
     .flags = Flag::immutable,
     .summary = "The permissions of the Unix socket, as an octal number. With 0, the umask "
                "determines them."},
    {.name = "unixsocketgroup",
     .kind = optional_text<Net<&Network::unix_socket_group>>(),
     .flags = Flag::immutable | Flag::hidden,
     .effect = Effect::refused,
     .summary = "Not supported: the socket belongs to the group of the process."},
    {.name = "timeout",
     .kind = integer<Net<&Network::idle_timeout>>(0, kIntMax),
     .summary =
         "Disconnects a client that has been idle for this many seconds; 0 disables the timeout."},
    {.name = "tcp-keepalive",
     .kind = integer<Net<&Network::keep_alive>>(0, kIntMax),
     .summary = "Seconds between TCP keepalive probes to an idle client; 0 disables the probes."},
    {.name = "protected-mode",
     .kind = boolean<Net<&Network::protected_mode>>(),
     .summary = "Refuses clients from other machines as long as the default user has no password."},
    {.name = "socket-mark-id",
     .kind = integer<Net<&Network::socket_mark_id>>(0, kUint32Max),
     .flags = Flag::immutable,
     .effect = Effect::none,
     .summary = "No effect: sockets are not marked for the kernel's packet filter."},
    {.name = "maxclients",
     .kind = integer<Net<&Network::clients_max>>(1, kUint32Max),
     .summary = "The maximum number of clients that can be connected at once. Further clients "
                "receive an error and are disconnected."},
    {.name = "max-new-connections-per-cycle",
     .kind = integer<Net<&Network::new_connections_per_cycle_max>>(1, 1000),
     .effect = Effect::none,
     .summary = "No effect: the main worker accepts connections as they come."},
    {.name = "max-new-tls-connections-per-cycle",
     .kind = integer<Net<&Network::new_tls_connections_per_cycle_max>>(1, 1000),
     .summary = "How many TLS connections are accepted in each iteration of the event loop, so "
                "that a burst of handshakes does not delay commands."},
    {.name = "tls-port",
     .kind = integer<InTls<&Tls::port>>(0, 65535),
     .summary = "The port for TLS clients, which can be used in addition to `port` or instead of "
                "it; 0 disables it."},
    {.name = "tls-cluster",
     .kind = boolean<InTls<&Tls::cluster>>(),
     .summary = "Uses TLS for the cluster bus, and for keys and slots that move to other nodes."},
    {.name = "tls-replication",
     .kind = boolean<InTls<&Tls::replication>>(),
     .summary = "Uses TLS for connections to the primary and, in a Sentinel, to all servers."},
    {.name = "tls-auth-clients",
     .kind = choice<InTls<&Tls::client_auth>>(kTlsClientAuth),
     .summary = "Whether TLS clients must present a valid certificate. With `optional`, a "
                "certificate is verified only if the client presents one."},
    {.name = "tls-auth-clients-user",
     .kind = choice<InTls<&Tls::client_user>>(kTlsClientUser),
     .summary = "Authenticates a client as the user that its certificate names, either in the "
                "common name or in a URI among the subject alternative names."},
    {.name = "tls-cert-file",
     .kind = optional_text<InTls<&Tls::certificate_file>>(),
     .flags = kFile,
     .summary = "The certificate of this server, followed by the certificates of any intermediate "
                "authorities (PEM). Setting the value again reloads the file."},
    {.name = "tls-key-file",
     .kind = optional_text<InTls<&Tls::key_file>>(),
     .flags = kFile,
     .summary = "The private key of `tls-cert-file` (PEM)."},
    {.name = "tls-key-file-pass",
     .kind = optional_text<InTls<&Tls::key_file_password>>(),
     .flags = Flag::sensitive,
     .summary = "The password of `tls-key-file`."},
    {.name = "tls-client-cert-file",
     .kind = optional_text<InTls<&Tls::client_certificate_file>>(),
     .flags = kFile,
     .summary = "The certificate for outgoing connections to other nodes. If it is not set, "
                "`tls-cert-file` is used."},
    {.name = "tls-client-key-file",
     .kind = optional_text<InTls<&Tls::client_key_file>>(),
     .flags = kFile,
     .summary = "The private key of `tls-client-cert-file`."},
    {.name = "tls-client-key-file-pass",
     .kind = optional_text<InTls<&Tls::client_key_file_password>>(),
     .flags = Flag::sensitive,
     .summary = "The password of `tls-client-key-file`."},
    {.name = "tls-dh-params-file",
     .kind = optional_text<InTls<&Tls::dh_params_file>>(),
     .flags = kFile,
     .summary = "Diffie-Hellman parameters (PEM) for clients that do not support elliptic curves. "
                "By default, OpenSSL chooses them."},
    {.name = "tls-ca-cert-file",
     .kind = optional_text<InTls<&Tls::ca_certificate_file>>(),
     .flags = kFile,
     .summary = "The certificates of the authorities that are trusted to sign the certificates of "
                "clients and other nodes (PEM)."},
    {.name = "tls-ca-cert-dir",
     .kind = optional_text<InTls<&Tls::ca_certificate_directory>>(),
     .flags = kFile,
     .summary = "A directory with the certificates of trusted authorities, under the file names "
                "that `openssl rehash` creates."},
    {.name = "tls-protocols",
     .kind = optional_text<InTls<&Tls::protocols>>(),
     .summary = "The TLS versions to offer. The default is `TLSv1.2 TLSv1.3`."},
    {.name = "tls-ciphers",
     .kind = optional_text<InTls<&Tls::ciphers>>(),
     .summary = "The ciphers for TLS 1.2, in the syntax of `openssl ciphers`. By default, OpenSSL "
                "chooses them."},
    {.name = "tls-ciphersuites",
     .kind = optional_text<InTls<&Tls::cipher_suites>>(),
     .summary = "The cipher suites for TLS 1.3. By default, OpenSSL chooses them."},
    {.name = "tls-prefer-server-ciphers",
     .kind = boolean<InTls<&Tls::prefer_server_ciphers>>(),
     .summary = "Selects the cipher by the server's order of preference instead of the client's."},
    {.name = "tls-session-caching",
     .kind = boolean<InTls<&Tls::session_caching>>(),
     .summary = "Lets clients that reconnect resume their TLS session, which saves both sides a "
                "signature operation."},
    {.name = "tls-session-cache-size",
     .kind = integer<InTls<&Tls::session_cache_size>>(0, kIntMax),
     .summary = "How many TLS sessions are kept; 0 sets no limit."},
    {.name = "tls-auto-reload-interval",
     .kind = integer<InTls<&Tls::reload_interval>>(0, kIntMax),
     .summary = "Seconds between checks of the certificate files, which are reloaded if they have "
                "changed; 0 disables the checks."},
    {.name = "tls-session-cache-timeout",
     .kind = integer<InTls<&Tls::session_cache_timeout>>(0, kIntMax),
     .summary = "Seconds during which a TLS session can be resumed."},
};
static_assert(valid(kTable));

}  // namespace

std::span<const Setting> network_settings() { return kTable; }

}  // namespace banyan::config
