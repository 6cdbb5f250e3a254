// This is the only file that includes libcurl's header. It has four classes: a Transfer is one
// request as libcurl sees it, the Multi lets the event loop drive all transfers, an Exchange takes
// one request from name resolution to its callback, and the Client owns the exchanges.
#include "curl/client.h"

#include <curl/curl.h>
#include <fmt/core.h>
#include <openssl/err.h>

#include <algorithm>
#include <array>
#include <deque>
#include <map>

#include "base/check.h"
#include "base/number.h"
#include "curl/request_head.h"
#include "curl/response_builder.h"
#include "net/poller.h"
#include "net/resolver.h"

namespace banyan::curl {
namespace {

template <auto Free>
struct Deleter {
  void operator()(auto* pointer) const { Free(pointer); }
};
template <class T, auto Free>
using Owned = std::unique_ptr<T, Deleter<Free>>;
using StringList = Owned<curl_slist, curl_slist_free_all>;

StringList make_string_list(const std::vector<std::string>& strings) {
  curl_slist* list = nullptr;
  for (const std::string& string : strings) {
    list = curl_slist_append(list, string.c_str());
    CHECK(list != nullptr);  // out of memory
  }
  return StringList(list);
}

// Returns the host and port that libcurl reads from "scheme://host:port". An IPv6 address keeps its
// brackets.
Result<Address> parse_origin(const std::string& origin) {
  const Owned<CURLU, curl_url_cleanup> url(curl_url());
  CHECK(url != nullptr);  // out of memory
  CURLUcode code = curl_url_set(url.get(), CURLUPART_URL, origin.c_str(), CURLU_DISALLOW_USER);
  const auto get = [&](CURLUPart part) {
    char* text = nullptr;
    if (code == CURLUE_OK) code = curl_url_get(url.get(), part, &text, CURLU_DEFAULT_PORT);
    const Owned<char, curl_free> owner(text);
    return std::string(text == nullptr ? "" : text);
  };
  const std::string host = get(CURLUPART_HOST), port = get(CURLUPART_PORT);
  if (code != CURLUE_OK) return fail(fmt::format("invalid URL: {}", curl_url_strerror(code)));
  // libcurl would convert such a name to its ASCII form, and then look that up by itself.
  if (std::ranges::any_of(host, [](unsigned char c) { return c > 127; }))
    return fail("invalid URL: the host name is not ASCII");
  return Address{.host = host,
                 .port = static_cast<std::uint16_t>(parse_unsigned(port).value_or(0)),
                 .path = {}};
}

// One request as an easy handle of libcurl, with everything that the handle points to.
class Transfer {
 public:
  explicit Transfer(HttpRequest request)
      : request_(std::move(request)), response_(request_.response_bytes_max, request_.on_body) {
    CHECK(handle_ != nullptr);  // out of memory
  }
  Transfer(const Transfer&) = delete;
  Transfer& operator=(const Transfer&) = delete;

  // Checks the request and sets the options of the handle.
  Result<> prepare();
  // After prepare(): whether the server has a name, for which set_ip() must be called.
  bool needs_lookup() const {
    return request_.unix_socket.empty() && !server_.host.starts_with('[') &&
           !net::is_numeric(server_.host);
  }
  // `timeout` limits the time for connecting. If it is zero, only the request's own deadline
  // applies.
  Result<> set_ip(const std::string& ip, Duration timeout);
  // Returns the outcome of a transfer that libcurl has ended with `code`.
  Result<HttpResponse> take_outcome(CURLcode code);

  CURL* handle() const { return handle_.get(); }
  const HttpRequest& request() const { return request_; }
  const Address& server() const { return server_; }
  bool may_be_sent() const { return may_be_sent_; }

 private:
  // libcurl takes a long or a pointer. The first failure is kept for check_options().
  void set(CURLoption option, auto value) {
    if (option_error_ == CURLE_OK) option_error_ = curl_easy_setopt(handle(), option, value);
  }
  Result<> check_options() const;
  void set_connection_options();
  void set_message_options(const RequestHead& head);
  void set_tls_options();
  void set_callbacks();

  static int on_connected(void* self, char*, char*, int, int) {
    static_cast<Transfer*>(self)->may_be_sent_ = true;
    return CURL_PREREQFUNC_OK;
  }
  template <Result<> (ResponseBuilder::*Add)(Bytes)>
  static std::size_t on_received(char* data, std::size_t, std::size_t size, void* self) {
    Transfer& transfer = *static_cast<Transfer*>(self);
    const Result<> added = (transfer.response_.*Add)(Bytes(data, size));
    if (added) return size;
    transfer.response_error_ = added.error();
    return CURL_WRITEFUNC_ERROR;
  }

  const HttpRequest request_;
  Address server_;
  ResponseBuilder response_;
  std::optional<Error> response_error_;
  bool may_be_sent_ = false;  // the connection is established, the TLS handshake included
  CURLcode option_error_ = CURLE_OK;
  std::array<char, CURL_ERROR_SIZE> error_text_{};
  StringList header_lines_, ips_;
  // The handle is destroyed first, because it points to the members above.
  const Owned<CURL, curl_easy_cleanup> handle_{curl_easy_init()};
};

Result<> Transfer::prepare() {
  TRY(const RequestHead head, make_request_head(request_));
  TRY(server_, parse_origin(head.origin));
  set_connection_options();
  set_message_options(head);
  set_tls_options();
  set_callbacks();
  return check_options();
}

Result<> Transfer::check_options() const {
  if (option_error_ == CURLE_OK) return {};
  return fail(fmt::format("libcurl refuses the request: {}", curl_easy_strerror(option_error_)));
}

void Transfer::set_connection_options() {
  set(CURLOPT_PROTOCOLS_STR, "http,https");
  set(CURLOPT_PROXY, "");  // overrides http_proxy and the related environment variables
  set(CURLOPT_NOSIGNAL, 1L);
  // libcurl silently repeats a request if a reused connection dies before the first byte of the
  // response, or if an HTTP/2 server refuses the stream. The first attempt may have had its effect.
  set(CURLOPT_FRESH_CONNECT, request_.may_repeat ? 0L : 1L);
  set(CURLOPT_FORBID_REUSE, request_.may_repeat ? 0L : 1L);
  set(CURLOPT_MAXAGE_CONN, 15L);        // seconds; a firewall may forget an idle connection
  set(CURLOPT_MAXLIFETIME_CONN, 300L);  // so that new addresses and certificates take effect
  set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
  if (!request_.unix_socket.empty()) set(CURLOPT_UNIX_SOCKET_PATH, request_.unix_socket.c_str());
}

void Transfer::set_message_options(const RequestHead& head) {
  set(CURLOPT_URL, head.origin.c_str());
  set(CURLOPT_REQUEST_TARGET, head.target.c_str());  // libcurl would normalise it in a URL
  header_lines_ = make_string_list(head.header_lines);
  set(CURLOPT_HTTPHEADER, header_lines_.get());
  set(CURLOPT_CUSTOMREQUEST, request_.method.c_str());
  if (request_.method == "HEAD") {
    set(CURLOPT_NOBODY, 1L);
  } else if (request_.method != "GET" || !request_.body.empty()) {
    set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request_.body.size()));
    set(CURLOPT_POSTFIELDS, request_.body.data());
  }
}

void Transfer::set_tls_options() {
  constexpr const char* kNone = nullptr;
  const HttpTls& tls = request_.tls;
  set(CURLOPT_CA_CACHE_TIMEOUT, 0L);  // libcurl would not see a replaced file for a day
  if (!tls.ca_file.empty()) {
    set(CURLOPT_CAINFO, tls.ca_file.c_str());
    set(CURLOPT_CAPATH, kNone);  // the system's authorities would be trusted as well
  } else if (curl_version_info(CURLVERSION_NOW)->capath != nullptr) {
    // OpenSSL reads only the authority that it needs from the system's directory, whereas parsing
    // the system's bundle of all authorities would stall the loop.
    set(CURLOPT_CAINFO, kNone);
  }
  if (!tls.certificate_file.empty()) set(CURLOPT_SSLCERT, tls.certificate_file.c_str());
  if (!tls.key_file.empty()) set(CURLOPT_SSLKEY, tls.key_file.c_str());
  set(CURLOPT_KEYPASSWD, "");  // OpenSSL would ask for an encrypted key's password on the terminal
}

void Transfer::set_callbacks() {
  set(CURLOPT_ERRORBUFFER, error_text_.data());
  set(CURLOPT_PREREQFUNCTION, &on_connected);
  set(CURLOPT_PREREQDATA, this);
  set(CURLOPT_HEADERFUNCTION, &on_received<&ResponseBuilder::add_header_line>);
  set(CURLOPT_HEADERDATA, this);
  set(CURLOPT_WRITEFUNCTION, &on_received<&ResponseBuilder::add_body>);
  set(CURLOPT_WRITEDATA, this);
}

// The address replaces the entry for this host in libcurl's DNS cache, so that libcurl does not
// start its own resolver. Removing a handle would have to wait for that resolver's thread. The plus
// sign lets the entry expire.
Result<> Transfer::set_ip(const std::string& ip, Duration timeout) {
  set(CURLOPT_CONNECTTIMEOUT_MS, static_cast<long>(timeout / 1ms));
  ips_ = make_string_list({fmt::format("+{}:{}:{}", server_.host, server_.port, ip)});
  set(CURLOPT_RESOLVE, ips_.get());
  return check_options();
}

Result<HttpResponse> Transfer::take_outcome(CURLcode code) {
  if (response_error_) return std::unexpected(*response_error_);
  if (code == CURLE_OK) return response_.finish();
  long os_error = 0;
  curl_easy_getinfo(handle(), CURLINFO_OS_ERRNO, &os_error);
  // libcurl's own text does not say why it could not connect.
  if (code == CURLE_COULDNT_CONNECT && os_error != 0)
    return fail(Errc::io, os::error_text(static_cast<int>(os_error)));
  return fail(Errc::io, error_text_[0] != '\0' ? error_text_.data() : curl_easy_strerror(code));
}

// A multi handle of libcurl on an event loop: libcurl says which sockets and which timeout it waits
// for, and the loop calls it when one of them is ready.
class Multi {
 public:
  // Runs on the loop when libcurl has ended a transfer. It must not destroy the Multi.
  using OnDone = std::move_only_function<void(CURLcode code)>;

  Multi(net::PollingLoop& loop, Owned<CURLM, curl_multi_cleanup> handle);
  ~Multi();
  Multi(const Multi&) = delete;
  Multi& operator=(const Multi&) = delete;

  // The transfer starts on a later turn of the loop.
  Result<> add(CURL* transfer, OnDone on_done);
  // Closes the transfer's connection. Nothing happens if the transfer is not running.
  void remove(CURL* transfer);

  std::string last_reached;  // the address of a host name that is tried first

 private:
  class Socket;

  static int on_socket_change(CURL*, curl_socket_t descriptor, int what, void* self, void*);
  static int on_timeout_change(CURLM*, long timeout_ms, void* self);
  void act(curl_socket_t descriptor, int events);

  net::PollingLoop& loop_;
  TimerId timer_ = TimerId::none;
  std::map<curl_socket_t, std::unique_ptr<Socket>> sockets_;
  std::map<CURL*, OnDone> running_;
  Owned<CURLM, curl_multi_cleanup> handle_;
};

// Watches one socket that libcurl owns. libcurl has it removed before it closes the socket.
class Multi::Socket final : private net::Source {
 public:
  Socket(Multi& multi, curl_socket_t descriptor)
      : multi_(multi), descriptor_(descriptor), id_(multi.loop_.poller().enroll(*this)) {}
  ~Socket() {
    watch(0);
    multi_.loop_.poller().dismiss(id_);
  }
  Socket(const Socket&) = delete;
  Socket& operator=(const Socket&) = delete;

  // If the kernel has no room for the watch, the request runs into its deadline. Reporting the
  // failure to libcurl would abort all other transfers, too.
  void watch(std::uint32_t events) {
    if (multi_.loop_.poller().watch(id_, descriptor_, watched_, events) == 0) watched_ = events;
  }

 private:
  // The call may destroy this object. An error is reported as readiness, so that libcurl still
  // reads a response that came before it, and learns the cause from its own system call.
  void on_ready(std::uint32_t events) override {
    if ((events & (EPOLLERR | EPOLLHUP)) != 0) events |= watched_;
    multi_.act(descriptor_, ((events & EPOLLIN) != 0 ? CURL_CSELECT_IN : 0) |
                                ((events & EPOLLOUT) != 0 ? CURL_CSELECT_OUT : 0));
  }

  Multi& multi_;
  const curl_socket_t descriptor_;
  const net::SourceId id_;
  std::uint32_t watched_ = 0;
};

Multi::Multi(net::PollingLoop& loop, Owned<CURLM, curl_multi_cleanup> handle)
    : loop_(loop), handle_(std::move(handle)) {
  curl_multi_setopt(handle_.get(), CURLMOPT_SOCKETFUNCTION, &on_socket_change);
  curl_multi_setopt(handle_.get(), CURLMOPT_SOCKETDATA, this);
  curl_multi_setopt(handle_.get(), CURLMOPT_TIMERFUNCTION, &on_timeout_change);
  curl_multi_setopt(handle_.get(), CURLMOPT_TIMERDATA, this);
  curl_multi_setopt(handle_.get(), CURLMOPT_MAXCONNECTS, 24L);  // that stay open between requests
}

Multi::~Multi() {
  CHECK(running_.empty());
  handle_.reset();  // may still change the timer
  loop_.cancel(timer_);
}

Result<> Multi::add(CURL* transfer, OnDone on_done) {
  const CURLMcode code = curl_multi_add_handle(handle_.get(), transfer);
  if (code != CURLM_OK) return fail(curl_multi_strerror(code));
  running_.emplace(transfer, std::move(on_done));
  return {};
}

void Multi::remove(CURL* transfer) {
  if (running_.erase(transfer) == 0) return;
  const CURLMcode code = curl_multi_remove_handle(handle_.get(), transfer);
  CHECK(code == CURLM_OK);
  ERR_clear_error();  // see act()
}

int Multi::on_socket_change(CURL*, curl_socket_t descriptor, int what, void* self, void*) {
  Multi& multi = *static_cast<Multi*>(self);
  if (what == CURL_POLL_REMOVE) {
    multi.sockets_.erase(descriptor);
    return 0;
  }
  std::unique_ptr<Socket>& socket = multi.sockets_[descriptor];
  if (socket == nullptr) socket = std::make_unique<Socket>(multi, descriptor);
  socket->watch(((what & CURL_POLL_IN) != 0 ? std::uint32_t{EPOLLIN} : 0) |
                ((what & CURL_POLL_OUT) != 0 ? std::uint32_t{EPOLLOUT} : 0));
  return 0;
}

int Multi::on_timeout_change(CURLM*, long timeout_ms, void* self) {
  Multi& multi = *static_cast<Multi*>(self);
  multi.loop_.cancel(multi.timer_);
  if (timeout_ms >= 0)
    multi.timer_ = multi.loop_.call_after(std::chrono::milliseconds(timeout_ms),
                                          [&multi] { multi.act(CURL_SOCKET_TIMEOUT, 0); });
  return 0;
}

void Multi::act(curl_socket_t descriptor, int events) {
  int count = 0;
  // If this call fails, the requests that it concerns run into their deadlines.
  curl_multi_socket_action(handle_.get(), descriptor, events, &count);
  // libcurl leaves entries in the thread's error queue of OpenSSL. A TlsStream on the same loop
  // would take them for its own.
  ERR_clear_error();
  while (const CURLMsg* message = curl_multi_info_read(handle_.get(), &count)) {
    if (message->msg != CURLMSG_DONE) continue;
    const CURLcode code = message->data.result;  // remove() invalidates the message
    OnDone on_done = std::move(running_.at(message->easy_handle));
    remove(message->easy_handle);
    on_done(code);
  }
}

// One pending request: it looks up the server's name, runs the transfer and enforces the deadline.
// Destroying it cancels all of that. The outcome is always delivered by a timer, so the callback
// has neither libcurl nor the client on its stack, and may destroy this object.
class Exchange : public std::enable_shared_from_this<Exchange> {
 public:
  Exchange(net::PollingLoop& loop, Multi& multi, HttpRequest request,
           HttpClient::OnResponse on_response)
      : loop_(loop),
        multi_(multi),
        transfer_(std::move(request)),
        on_response_(std::move(on_response)) {}
  ~Exchange() { stop(); }
  Exchange(const Exchange&) = delete;
  Exchange& operator=(const Exchange&) = delete;

  void start() {
    deadline_ = loop_.now() + transfer_.request().timeout;
    timer_ = loop_.call_after(transfer_.request().timeout,
                              [this] { end(fail(Errc::timed_out, "no answer in time")); });
    if (const Result<> prepared = transfer_.prepare(); !prepared)
      return end(std::unexpected(prepared.error()));
    if (!transfer_.needs_lookup()) return run_transfer();
    // A lookup cannot be cancelled, so its answer may come when this object has been destroyed.
    loop_.resolver().resolve(transfer_.server().host, transfer_.server().port, loop_,
                             [weak = weak_from_this()](const Ips& ips) {
                               if (const auto self = weak.lock()) self->on_resolved(ips);
                             });
  }

 private:
  using Ips = Result<std::vector<net::IpAddress>>;

  void on_resolved(const Ips& ips) {
    if (has_ended_) return;
    if (!ips) return end(std::unexpected(ips.error()));
    for (const net::IpAddress& ip : *ips) untried_.push_back(ip.to_address().host);
    std::ranges::rotate(untried_, std::ranges::find(untried_, multi_.last_reached));
    try_next_address();
  }

  // libcurl gets one address at a time. Version 7.88 gives up a silent address in time, but does
  // not begin with the next one before the time for all of them is over.
  void try_next_address() {
    ip_ = std::move(untried_.front());
    untried_.pop_front();
    const Duration timeout = untried_.empty() ? Duration{} : (deadline_ - loop_.now()) / 2;
    if (const Result<> set = transfer_.set_ip(ip_, std::max(timeout, Duration{})); !set)
      return end(std::unexpected(set.error()));
    run_transfer();
  }

  void run_transfer() {
    const Result<> added = multi_.add(transfer_.handle(), [this](CURLcode code) {
      const bool is_unreached = code == CURLE_COULDNT_CONNECT || code == CURLE_OPERATION_TIMEDOUT;
      if (is_unreached && !transfer_.may_be_sent() && !untried_.empty()) return try_next_address();
      if (code == CURLE_OK && !ip_.empty()) multi_.last_reached = ip_;
      end(transfer_.take_outcome(code));
    });
    if (!added) end(std::unexpected(added.error()));
  }

  void stop() {
    loop_.cancel(timer_);
    multi_.remove(transfer_.handle());
  }

  void end(Result<HttpResponse> outcome) {
    stop();
    has_ended_ = true;
    if (!outcome)
      outcome = fail(transfer_.may_be_sent() ? outcome.error().code() : Errc::closed,
                     address_of(transfer_.request()) + ": " + outcome.error().describe());
    timer_ = loop_.call_after(
        0us, [on_response = std::move(on_response_), outcome = std::move(outcome)]() mutable {
          on_response(std::move(outcome));
        });
  }

  net::PollingLoop& loop_;
  Multi& multi_;
  Transfer transfer_;
  HttpClient::OnResponse on_response_;
  TimerId timer_ = TimerId::none;  // for the deadline, and after end() for the callback
  Instant deadline_{};
  std::string ip_;  // the address being tried, if the server has a name
  std::deque<std::string> untried_;
  bool has_ended_ = false;
};

class Client final : public HttpClient {
 public:
  Client(net::PollingLoop& loop, Owned<CURLM, curl_multi_cleanup> multi)
      : loop_(loop), multi_(loop, std::move(multi)) {}
  ~Client() override {
    while (!pending_.empty()) cancel(pending_.begin()->first);
  }

  HttpRequestId send(HttpRequest request, OnResponse on_response) override {
    const HttpRequestId id{++last_id_};
    auto deliver = [this, id,
                    on_response = std::move(on_response)](Result<HttpResponse> outcome) mutable {
      pending_.erase(id);
      on_response(std::move(outcome));
    };
    pending_[id] =
        std::make_shared<Exchange>(loop_, multi_, std::move(request), std::move(deliver));
    pending_[id]->start();
    return id;
  }

  // The exchange leaves the map before it is destroyed, because what its callback owns may cancel
  // further requests.
  void cancel(HttpRequestId request) override { (void)pending_.extract(request); }

 private:
  net::PollingLoop& loop_;
  Multi multi_;
  std::uint64_t last_id_ = 0;
  std::map<HttpRequestId, std::shared_ptr<Exchange>> pending_;
};

}  // namespace

Result<std::unique_ptr<HttpClient>> make_client(net::PollingLoop& loop) {
  // Calls after the first one only count. libcurl stays initialised until the process ends.
  if (const CURLcode code = curl_global_init(CURL_GLOBAL_DEFAULT); code != CURLE_OK)
    return fail(fmt::format("cannot initialise libcurl: {}", curl_easy_strerror(code)));
  Owned<CURLM, curl_multi_cleanup> multi(curl_multi_init());
  if (multi == nullptr) return fail("cannot create a multi handle of libcurl");
  return std::make_unique<Client>(loop, std::move(multi));
}

}  // namespace banyan::curl
