#include "net/tls_context.h"

#include <fmt/core.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <algorithm>
#include <array>
#include <cstring>

#include "base/number.h"
#include "net/socket.h"

namespace banyan::net {
namespace {

using Context = std::shared_ptr<SSL_CTX>;

struct ProtocolName {
  Bytes name;
  std::uint64_t option_without;
};
constexpr std::array<ProtocolName, 4> kProtocols = {{
    {"TLSv1", SSL_OP_NO_TLSv1},
    {"TLSv1.1", SSL_OP_NO_TLSv1_1},
    {"TLSv1.2", SSL_OP_NO_TLSv1_2},
    {"TLSv1.3", SSL_OP_NO_TLSv1_3},
}};

struct OwnCertificate {
  const std::string &file, &key_file, &key_password;
  bool is_needed = true;
};

std::unexpected<Error> failure(const std::string& what) {
  const std::string reason = take_tls_error();
  return fail(reason.empty() ? what : what + ": " + reason);
}

// The options that switch off all protocols but those named.
Result<std::uint64_t> unwanted_protocols(Bytes names) {
  std::uint64_t unwanted = SSL_OP_NO_TLSv1 | SSL_OP_NO_TLSv1_1;
  if (names.empty()) return unwanted;
  unwanted |= SSL_OP_NO_TLSv1_2 | SSL_OP_NO_TLSv1_3;
  const std::uint64_t none = unwanted;
  while (!names.empty()) {
    const std::size_t end = std::min(names.find(' '), names.size());
    const Bytes name = names.substr(0, end);
    names.remove_prefix(std::min(end + 1, names.size()));
    if (name.empty()) continue;
    const auto found = std::ranges::find_if(kProtocols, [name](const ProtocolName& each) {
      return equals_ignoring_case(each.name, name);
    });
    if (found == kProtocols.end())
      return fail("tls-protocols may only contain TLSv1, TLSv1.1, TLSv1.2 and TLSv1.3");
    unwanted &= ~found->option_without;
  }
  if (unwanted == none) return fail("tls-protocols names no protocol");
  return unwanted;
}

// Without a password, too: otherwise OpenSSL would ask for one on the terminal.
int give_password(char* to, int room, int, void* password) {
  const auto& text = *static_cast<const std::string*>(password);
  if (text.empty() || std::cmp_greater(text.size(), room)) return -1;
  std::memcpy(to, text.data(), text.size());
  return static_cast<int>(text.size());
}

Result<> load_certificate(SSL_CTX* context, const OwnCertificate& own) {
  SSL_CTX_set_default_passwd_cb(context, &give_password);
  SSL_CTX_set_default_passwd_cb_userdata(context, const_cast<std::string*>(&own.key_password));
  if (SSL_CTX_use_certificate_chain_file(context, own.file.c_str()) <= 0)
    return failure("Cannot load the certificate " + own.file);
  if (SSL_CTX_use_PrivateKey_file(context, own.key_file.c_str(), SSL_FILETYPE_PEM) <= 0)
    return failure("Cannot load the private key " + own.key_file);
  // OpenSSL keeps a pair for each type of key, and compares the two only if their types are equal.
  if (SSL_CTX_check_private_key(context) <= 0)
    return failure("The private key " + own.key_file + " does not match the certificate " +
                   own.file);
  SSL_CTX_set_default_passwd_cb_userdata(context, nullptr);  // the password does not outlive this
  return {};
}

Result<> load_authorities(SSL_CTX* context, const TlsOptions& options) {
  const std::string &file = options.ca_certificate_file, &folder = options.ca_certificate_directory;
  if (file.empty() && folder.empty()) return {};
  if (SSL_CTX_load_verify_locations(context, file.empty() ? nullptr : file.c_str(),
                                    folder.empty() ? nullptr : folder.c_str()) <= 0)
    return failure("Cannot load the certificate authorities from the configured file or directory");
  return {};
}

// What both ends have in common.
Result<Context> make_context(const TlsOptions& options, const OwnCertificate& own) {
  Context context(SSL_CTX_new(TLS_method()), &SSL_CTX_free);
  if (!context) return failure("Failed to set up TLS");
  TRY(const std::uint64_t unwanted, unwanted_protocols(options.protocols));
  SSL_CTX* const raw = context.get();
  // Replies have lengths of their own, so that nothing depends on how the peer says goodbye.
  SSL_CTX_set_options(raw, unwanted | SSL_OP_NO_SSLv3 | SSL_OP_NO_COMPRESSION |
                               SSL_OP_NO_RENEGOTIATION | SSL_OP_IGNORE_UNEXPECTED_EOF);
  // Buffers only while there is something in them: an idle connection needs none of its 34 KB.
  SSL_CTX_set_mode(raw, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                            SSL_MODE_RELEASE_BUFFERS);
  SSL_CTX_set_read_ahead(raw, 1);  // a record with its header in one call of the kernel
  SSL_CTX_set_verify(raw, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  if (own.is_needed || !own.file.empty()) TRY_DO(load_certificate(raw, own));
  TRY_DO(load_authorities(raw, options));
  if (!options.ciphers.empty() && SSL_CTX_set_cipher_list(raw, options.ciphers.c_str()) <= 0)
    return failure("Cannot use the ciphers " + options.ciphers);
  if (!options.cipher_suites.empty() &&
      SSL_CTX_set_ciphersuites(raw, options.cipher_suites.c_str()) <= 0)
    return failure("Cannot use the cipher suites " + options.cipher_suites);
  return context;
}

Result<> load_dh_parameters(SSL_CTX* context, const std::string& path) {
  if (path.empty()) {
    SSL_CTX_set_dh_auto(context, 1);
    return {};
  }
  const std::unique_ptr<BIO, decltype(&BIO_free)> file(BIO_new_file(path.c_str(), "r"), &BIO_free);
  if (!file) return failure("Cannot load the Diffie-Hellman parameters from " + path);
  EVP_PKEY* const parameters = PEM_read_bio_Parameters(file.get(), nullptr);
  if (parameters == nullptr) return failure(path + " does not contain Diffie-Hellman parameters");
  if (SSL_CTX_set0_tmp_dh_pkey(context, parameters) > 0) return {};  // which owns them
  EVP_PKEY_free(parameters);
  return failure("Cannot load the Diffie-Hellman parameters from " + path);
}

int verify_mode(PeerCertificate wanted) {
  switch (wanted) {
    case PeerCertificate::ignored:
      return SSL_VERIFY_NONE;
    case PeerCertificate::optional:
      return SSL_VERIFY_PEER;
    case PeerCertificate::required:
      break;
  }
  return SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
}

Result<Context> make_server_context(const TlsOptions& options) {
  TRY(Context context,
      make_context(options, {options.certificate_file, options.key_file, options.key_password}));
  SSL_CTX* const raw = context.get();
  SSL_CTX_set_verify(raw, verify_mode(options.clients), nullptr);
  if (options.prefers_server_ciphers) SSL_CTX_set_options(raw, SSL_OP_CIPHER_SERVER_PREFERENCE);
  constexpr Bytes kName = "banyan";
  SSL_CTX_set_session_id_context(raw, reinterpret_cast<const unsigned char*>(kName.data()),
                                 kName.size());
  if (options.caches_sessions) {
    SSL_CTX_set_session_cache_mode(raw, SSL_SESS_CACHE_SERVER);
    SSL_CTX_sess_set_cache_size(raw, options.session_cache_size);
    SSL_CTX_set_timeout(raw, options.session_cache_timeout.count());
  } else {
    SSL_CTX_set_session_cache_mode(raw, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_options(raw, SSL_OP_NO_TICKET);
    SSL_CTX_set_num_tickets(raw, 0);
  }
  TRY_DO(load_dh_parameters(raw, options.dh_parameters_file));
  return context;
}

Result<Context> make_client_context(const TlsOptions& options) {
  if (options.client_certificate_file.empty() || options.client_key_file.empty())
    return make_context(options,
                        {options.certificate_file, options.key_file, options.key_password});
  return make_context(options, {options.client_certificate_file, options.client_key_file,
                                options.client_key_password});
}

}  // namespace

void FreeTlsSession::operator()(ssl_st* session) const { SSL_free(session); }

Result<> TlsContext::configure(const TlsOptions& options) {
  TRY(Shared server, make_server_context(options));
  TRY(Shared client, make_client_context(options));
  ERR_clear_error();  // what was found only at a second place
  accepts_per_turn_ = options.accepts_per_turn;
  const std::lock_guard lock(mutex_);
  server_.swap(server);
  client_.swap(client);
  return {};
}

Result<> TlsContext::configure_client(const TlsOptions& options, PeerName server) {
  TRY(Shared client,
      make_context(options, {options.client_certificate_file, options.client_key_file,
                             options.client_key_password, /*is_needed=*/false}));
  const bool has_authorities =
      !options.ca_certificate_file.empty() || !options.ca_certificate_directory.empty();
  if (!has_authorities && SSL_CTX_set_default_verify_paths(client.get()) != 1)
    return failure("Cannot load the system's certificate authorities");
  ERR_clear_error();
  const std::lock_guard lock(mutex_);
  client_.swap(client);
  peer_name_ = std::move(server);
  return {};
}

TlsSession TlsContext::make_session(const Shared& context) {
  return TlsSession(context ? SSL_new(context.get()) : nullptr);
}

TlsSession TlsContext::accept(bool needs_certificate) const {
  const std::lock_guard lock(mutex_);
  TlsSession session = make_session(server_);
  if (!session) return nullptr;
  SSL_set_accept_state(session.get());
  if (needs_certificate)
    SSL_set_verify(session.get(), verify_mode(PeerCertificate::required), nullptr);
  return session;
}

TlsSession TlsContext::connect(const std::string& host) const {
  const std::lock_guard lock(mutex_);
  TlsSession session = make_session(client_);
  if (!session) return nullptr;
  SSL_set_connect_state(session.get());
  // A server that has several certificates chooses by name.
  if (!host.empty() && !is_numeric(host)) SSL_set_tlsext_host_name(session.get(), host.c_str());
  const std::string& name = peer_name_.name.empty() ? host : peer_name_.name;
  if (peer_name_.is_checked && SSL_set1_host(session.get(), name.c_str()) != 1) return nullptr;
  return session;
}

std::string take_tls_error() {
  const unsigned long code = ERR_get_error();
  if (code == 0) return "";
  std::array<char, 256> text;
  ERR_error_string_n(code, text.data(), text.size());
  ERR_clear_error();
  return text.data();
}

}  // namespace banyan::net
