#include <algorithm>
#include <fstream>

#include "base/rng.h"
#include "net/certificates_for_test.h"
#include "net/test_support.h"

namespace banyan::net {
namespace {

using Status = IoResult::Status;

struct TlsTest : NetTest {
  CertificatesForTest certificates{"tls"};
  const ConnectOptions tls{.is_encrypted = true};

  TlsTest() { configure(certificates.options()); }
  void configure(const TlsOptions& options) {
    const Result<> configured = env.set_tls(options);
    EXPECT_TRUE(configured.has_value()) << configured.error().text();
  }
  // Connects once, and returns what the server says of a client that it refuses.
  std::string refusal(const ConnectOptions& options) {
    EchoServer server(loop, any_port(), true);
    std::string reason;
    server.refused = [&](const Error& why) {
      reason = why.text();
      finish();
    };
    Peer client;
    client.failed = [](const Error&) {};
    client.connected = [&] { client.stream->write("*1\r\n$4\r\nPING\r\n"); };
    client.readable = [&] { (void)client.read_all(); };
    client.stream = loop.connect(server.address(), client, options);
    run();
    return reason;
  }
};

TEST_F(TlsTest, a_client_without_tls_is_refused) {
  EXPECT_EQ(refusal({}), "error:0A00010B:SSL routines::wrong version number");
}

TEST_F(TlsTest, a_client_whose_certificate_comes_from_elsewhere_is_refused) {
  const CertificatesForTest others("others");
  TlsOptions options = certificates.options();
  options.client_certificate_file = others.path("server.crt");
  options.client_key_file = others.path("server.key");
  configure(options);
  EXPECT_NE(refusal(tls).find("certificate verify failed (unable to get local issuer"),
            std::string::npos);
}

TEST_F(TlsTest, a_server_whose_certificate_comes_from_elsewhere_is_refused) {
  const CertificatesForTest others("others");
  TlsOptions options = others.options();
  options.ca_certificate_file = certificates.path("authority.crt");
  options.clients = PeerCertificate::ignored;
  configure(options);
  EchoServer server(loop, any_port(), true);
  server.refused = [](const Error&) {};
  Peer client;
  client.connected = [] { ADD_FAILURE() << "connected"; };
  client.failed = [&](const Error& error) {
    EXPECT_NE(error.text().find("certificate verify failed"), std::string::npos) << error.text();
    char byte;
    EXPECT_EQ(client.stream->read(&byte, 1).status, Status::error);
    EXPECT_EQ(client.stream->write("x").status, Status::error);
    finish();
  };
  client.stream = loop.connect(server.address(), client, tls);
  run();
}

TEST_F(TlsTest, a_client_that_goes_without_a_word_is_told_apart) {
  EchoServer server(loop, any_port(), true);
  Errc code = Errc::err;
  server.refused = [&](const Error& why) {
    code = why.code();
    finish();
  };
  Peer client;
  client.connected = [&] { client.stream.reset(); };
  client.stream = loop.connect(server.address(), client);
  run();
  EXPECT_EQ(code, Errc::closed);
}

TEST_F(TlsTest, names_in_the_certificate_of_a_client_are_told) {
  certificates.make("client", "alice", "spiffe://example/alice");
  TlsOptions options = certificates.options();
  options.client_certificate_file = certificates.path("client.crt");
  options.client_key_file = certificates.path("client.key");
  configure(options);
  EchoServer server(loop, any_port(), true);
  Peer client;
  client.connected = [&] { client.stream->write("x"); };
  client.readable = [&] {
    client.read_all();
    if (!client.received.empty()) finish();
  };
  client.stream = loop.connect(server.address(), client, tls);
  run();
  ASSERT_EQ(server.sessions.size(), 1u);
  const Stream& accepted = server.sessions.begin()->second->stream();
  EXPECT_TRUE(accepted.is_encrypted());
  EXPECT_EQ(accepted.certified_names().common_name, "alice");
  EXPECT_EQ(accepted.certified_names().uris, std::vector<std::string>{"spiffe://example/alice"});
  EXPECT_EQ(client.stream->certified_names().common_name, "a server");
}

TEST_F(TlsTest, new_certificates_are_for_new_connections) {
  EchoServer server(loop, any_port(), true);
  Peer before, after;
  before.connected = [&] {
    certificates.make("server", "a new server");
    configure(certificates.options());
    std::ofstream(certificates.path("server.crt")) << "no certificate";
    const Result<> refused = env.set_tls(certificates.options());
    ASSERT_FALSE(refused.has_value());
    EXPECT_TRUE(refused.error().text().starts_with("Cannot load the certificate " +
                                                   certificates.path("server.crt")))
        << refused.error().text();
    after.stream = loop.connect(server.address(), after, tls);
  };
  after.connected = [&] { before.stream->write("x"); };
  before.readable = [&] {
    before.read_all();
    if (!before.received.empty()) finish();
  };
  before.stream = loop.connect(server.address(), before, tls);
  run();
  EXPECT_EQ(before.stream->certified_names().common_name, "a server");
  EXPECT_EQ(after.stream->certified_names().common_name, "a new server");
}

TEST_F(TlsTest, settings_that_cannot_be_used_are_named) {
  const auto refusal_of = [&](std::string TlsOptions::* field, const std::string& value) {
    TlsOptions options = certificates.options();
    options.*field = value;
    const Result<> configured = env.set_tls(options);
    return configured ? "no refusal" : std::string(configured.error().text());
  };
  EXPECT_EQ(refusal_of(&TlsOptions::protocols, "tlsv1.2 TLSv1.3"), "no refusal");
  EXPECT_TRUE(
      refusal_of(&TlsOptions::protocols, "SSLv3").starts_with("tls-protocols may only contain"));
  EXPECT_TRUE(refusal_of(&TlsOptions::key_file, certificates.path("authority.key"))
                  .find("key values mismatch") != std::string::npos);
  EXPECT_TRUE(refusal_of(&TlsOptions::ciphers, "none").starts_with("Cannot use the ciphers"));
  EXPECT_TRUE(refusal_of(&TlsOptions::cipher_suites, "none")
                  .starts_with("Cannot use the cipher suites none"));
  EXPECT_TRUE(refusal_of(&TlsOptions::ca_certificate_file, "/none")
                  .starts_with("Cannot load the certificate authorities"));
  EXPECT_TRUE(refusal_of(&TlsOptions::dh_parameters_file, certificates.path("server.key"))
                  .find("server.key does not contain Diffie-Hellman parameters") !=
              std::string::npos);
}

// Timers of several loops have equal ids.
TEST_F(TlsTest, a_stream_that_changes_its_loop_takes_no_timer_along) {
  int timers = 0;
  for (int i = 0; i < 8; ++i) loop.call_after(200ms, [&] { ++timers; });
  Peer server, client;
  const auto listener = loop.listen(any_port(), {.is_encrypted = true}, [&](auto stream) {
    stream->attach(loop, server);
    stream->detach();
    loop.call_after(201ms, [&] { finish(); });
  });
  client.stream = loop.connect((*listener)->local(), client, tls);
  run();
  EXPECT_EQ(timers, 8);
}

// An owner may offer fewer bytes than those that were stuck: others hold some back, and only the
// order of all bytes is certain.
TEST_F(TlsTest, what_arrives_does_not_depend_on_how_it_was_offered) {
  EchoServer server(loop, any_port(), true);
  std::string sent(2'000'000, '\0');
  env.fill_random(sent);
  Rng rng(random_seed(env));
  std::size_t written = 0, blocked = 0;
  Peer client;
  client.connected = [&] { client.stream->watch_writable(true); };
  client.writable = [&] {
    while (written < sent.size()) {
      std::array<Bytes, 5> pieces;
      std::size_t at = written;
      for (Bytes& piece : pieces) {
        piece = Bytes(sent).substr(at, rng.below(rng.below(2) == 0 ? 40'000 : 100));
        at += piece.size();
      }
      if (at == written) continue;
      const IoResult result = client.stream->write_pieces(pieces);
      if (result.status == Status::would_block) {
        ++blocked;
        return;
      }
      ASSERT_EQ(result.status, Status::ok);
      ASSERT_LE(result.count, at - written);
      written += result.count;
    }
    client.stream->watch_writable(false);
  };
  client.readable = [&] {
    client.read_all();
    if (client.received.size() == sent.size()) finish();
  };
  client.stream = loop.connect(server.address(), client, tls);
  run();
  EXPECT_TRUE(client.received == sent);
  EXPECT_GT(blocked, 0u);
}

}  // namespace
}  // namespace banyan::net
