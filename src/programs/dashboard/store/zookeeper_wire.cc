#include "programs/dashboard/store/zookeeper_wire.h"

#include <fmt/format.h>

#include <algorithm>

namespace banyan::dashboard::zookeeper {
namespace {

struct Meaning {
  std::int32_t code;
  Bytes name, cause;
};

constexpr Meaning kMeanings[] = {
    {-1, "SystemError", "the server has an internal error"},
    {-2, "RuntimeInconsistency", "the server has found an inconsistency"},
    {-3, "DataInconsistency", "the server has found an inconsistency in its data"},
    {-4, "ConnectionLoss", "the server has lost its connection"},
    {-5, "MarshallingError", "the server cannot decode the request"},
    {-6, "Unimplemented", "the server does not implement the request"},
    {-7, "OperationTimeout", "the operation has timed out"},
    {-8, "BadArguments", "the path is not valid"},
    {-12, "UnknownSession", "the server does not know the session"},
    {-101, "NoNode", "the node does not exist"},
    {-102, "NoAuth", "access is denied; check the user, the password and the ACL"},
    {-103, "BadVersion", "another client has changed the node"},
    {-108, "NoChildrenForEphemerals", "the parent is an ephemeral node"},
    {-110, "NodeExists", "the node exists already"},
    {-111, "NotEmpty", "the node has children"},
    {-112, "SessionExpired", "the session has expired"},
    {-114, "InvalidACL", "the server does not accept the ACL"},
    {-115, "AuthFailed", "authentication has failed"},
    {-118, "SessionMoved", "the session has moved to another server"},
    {-119, "NotReadOnly", "the server is read-only"},
    {-120, "EphemeralOnLocalSession", "a local session cannot create an ephemeral node"},
    {-122, "RequestTimeout", "the request has timed out"},
    {-124, "SessionClosedRequireAuth", "the server requires authentication"},
    {-125, "QuotaExceeded", "the quota is exceeded"},
    {-127, "Throttled", "the server is overloaded"},
};

// Reading past the end returns 0 and sets `is_short`.
struct Reader {
  Bytes rest;
  bool is_short = false;

  Bytes take_bytes(std::size_t size) {
    const Bytes bytes = rest.substr(0, size);
    rest.remove_prefix(bytes.size());
    is_short |= bytes.size() < size;
    return bytes;
  }
  template <class Int>
  Int take() {
    std::uint64_t value = 0;
    for (const char byte : take_bytes(sizeof(Int)))
      value = value << 8U | static_cast<unsigned char>(byte);
    return static_cast<Int>(value);
  }
  // A node without data has the length -1.
  std::string take_text() {
    return std::string(take_bytes(static_cast<std::size_t>(std::max(take<std::int32_t>(), 0))));
  }
  Header take_header() {
    return {.number = take<std::int32_t>(),
            .zxid = take<std::int64_t>(),
            .code = static_cast<Code>(take<std::int32_t>())};
  }
  void take_stat(Reply& reply) {
    take_bytes(8);  // the zxid of the creation
    reply.changed = take<std::int64_t>();
    take_bytes(16);  // two times
    reply.version = take<std::int32_t>();
    take_bytes(8);  // the versions of the children and of the ACL
    reply.owner = take<std::int64_t>();
  }
  template <class T>
  std::optional<T> if_whole(T value) const {
    return is_short ? std::nullopt : std::optional<T>(std::move(value));
  }
};

}  // namespace

std::string describe(Code code) {
  const auto number = static_cast<std::int32_t>(code);
  const Meaning* meaning = std::ranges::find(kMeanings, number, &Meaning::code);
  if (meaning == std::end(kMeanings)) return fmt::format("error {}", number);
  return fmt::format("{} ({})", meaning->cause, meaning->name);
}

void put_text(std::string& out, Bytes text) {
  put(out, static_cast<std::int32_t>(text.size()));
  out += text;
}

std::optional<std::size_t> read_frame_size(Bytes input) {
  Reader reader{input};
  const std::size_t size = reader.take<std::uint32_t>();
  return reader.if_whole(size);
}

std::optional<Greeting> read_greeting(Bytes frame) {
  Reader reader{frame};
  reader.take_bytes(4);  // the version of the protocol
  Greeting greeting{.timeout_ms = reader.take<std::int32_t>(),
                    .session = reader.take<std::int64_t>(),
                    .password = reader.take_text()};
  return reader.if_whole(std::move(greeting));
}

std::optional<Header> read_header(Bytes frame) {
  Reader reader{frame};
  const Header header = reader.take_header();
  return reader.if_whole(header);
}

std::optional<Reply> read_reply(Bytes frame, Type asked) {
  Reader reader{frame};
  Reply reply{.code = reader.take_header().code};
  if (reply.code == Code::ok) {
    if (asked == Type::get) reply.data = reader.take_text();
    if (asked == Type::list)
      for (auto left = reader.take<std::int32_t>(); left > 0 && !reader.is_short; --left)
        reply.children.push_back(reader.take_text());
    if (asked == Type::get || asked == Type::exists || asked == Type::set) reader.take_stat(reply);
  }
  return reader.if_whole(std::move(reply));
}

}  // namespace banyan::dashboard::zookeeper
