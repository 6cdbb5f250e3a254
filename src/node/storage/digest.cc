#include "node/storage/digest.h"

#include <fmt/core.h>
#include <openssl/evp.h>

#include <memory>

#include "base/check.h"
#include "base/number.h"
#include "data/persist/values.h"
#include "data/values/hash_value.h"
#include "data/values/list.h"
#include "data/values/opaque_body.h"
#include "data/values/set.h"
#include "data/values/sorted_set.h"
#include "data/values/stream.h"

namespace banyan::node {

namespace {

// OpenSSL's SHA1() looks up the algorithm at each call, which takes longer than hashing an element.
// Each thread therefore keeps a context, which remembers the algorithm.
std::array<unsigned char, 20> sha1(Bytes data) {
  using HashContext = std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)>;
  thread_local const HashContext context = [] {
    HashContext made(EVP_MD_CTX_new(), EVP_MD_CTX_free);
    const bool is_ready = made && EVP_DigestInit_ex2(made.get(), EVP_sha1(), nullptr) == 1;
    CHECK(is_ready);
    return made;
  }();
  std::array<unsigned char, 20> hash;
  const bool is_hashed = EVP_DigestInit_ex2(context.get(), nullptr, nullptr) == 1 &&
                         EVP_DigestUpdate(context.get(), data.data(), data.size()) == 1 &&
                         EVP_DigestFinal_ex(context.get(), hash.data(), nullptr) == 1;
  CHECK(is_hashed);
  return hash;
}

// The type numbers of Redis.
std::uint32_t type_number(values::Type type) {
  switch (shape_of(type)) {
    case values::Shape::string:
      return 0;
    case values::Shape::list:
      return 1;
    case values::Shape::set:
      return 2;
    case values::Shape::sorted_set:
      return 3;
    case values::Shape::hash:
      return 4;
    case values::Shape::stream:
      return 6;
    case values::Shape::opaque:
      return 5;
  }
  return 0;
}

}  // namespace

void Digest::add_unordered(Bytes data) {
  const Hash hash = sha1(data);
  for (std::size_t i = 0; i < bytes_.size(); ++i) bytes_[i] ^= hash[i];
}

void Digest::mix(Bytes data) {
  add_unordered(data);
  bytes_ = sha1(view());
}

void Digest::mix_number(std::uint32_t number) {
  char bytes[4];
  store_to(bytes, std::endian::native == std::endian::little ? std::byteswap(number) : number);
  mix({bytes, sizeof bytes});
}

void Digest::add_stream(const values::StreamValue& stream) {
  values::StreamReader reader(stream, values::kStreamIdMin, values::kStreamIdMax);
  values::StreamEntry::Room room;
  while (reader.next()) {
    mix(values::StreamIdText(reader.entry().id, '.').text());
    for (std::uint64_t i = 0; i < reader.entry().pairs; ++i) {
      const auto [field, value] = reader.entry().next_pair(room);
      mix(field);
      mix(value);
    }
  }
}

// The graph does not count, because it differs between copies.
void Digest::add_vector_set(const vector_sets::VectorSet& set) {
  Digest all, head;
  head.mix(std::to_string(set.size()));
  head.mix(std::to_string(set.form().dimension));
  all.add_unordered(head);
  for (std::size_t i = 0; i < set.size(); ++i) {
    Digest element;
    element.mix(vector_sets::components_of(set.at(i).vector()));
    element.mix(set.at(i).name());
    if (!set.at(i).attributes().empty()) element.mix(set.at(i).attributes());
    all.add_unordered(element);
  }
  add_unordered(all);
}

// As it is saved, in pieces of a fixed size: it may be large.
void Digest::add_opaque(const store::Entry& entry) {
  constexpr std::size_t kPieceWork = 64UL * 1024;
  std::string piece;
  persist::ValueProgress progress;
  for (bool is_last = false; !is_last; mix(piece)) {
    piece.clear();
    progress.work = kPieceWork;
    is_last = persist::append_value(piece, entry, persist::Compression::off, progress);
  }
}

void Digest::add_content(const store::Entry& entry) {
  IntegerText room;
  switch (shape_of(entry.type())) {
    case values::Shape::string:
      return mix(entry.text(room));
    case values::Shape::list:
      return values::ListView(entry.body()).visit_all([&](const encodings::ListpackValue& value) {
        mix(value.as_text(room));
      });
    case values::Shape::set:
      return values::Set::of(entry.body()).for_each([&](const values::SetMember& member) {
        add_unordered(member.as_text(room));
      });
    case values::Shape::sorted_set:
      return values::SortedSetView(entry.body()).visit_all([&](Bytes member, double score) {
        char text[kDoubleTextMax];
        Digest pair;
        pair.mix(member);
        pair.mix({text, write_shortest_double(text, score)});
        add_unordered(pair);
      });
    case values::Shape::hash:
      return values::HashView(entry.body()).for_each([&](const values::HashField& field) {
        Digest element;
        element.mix(field.member);
        element.mix(field.value);
        if (field.expiry != kNoExpiry) element.add_unordered("!!hexpire!!");
        add_unordered(element);
      });
    case values::Shape::stream:
      return add_stream(values::Stream::of(entry.body()));
    case values::Shape::opaque:
      if (entry.type() != values::Type::vector_set) return add_opaque(entry);
      return add_vector_set(values::VectorSetBody::of(entry.body()));
  }
}

void Digest::add_value(const store::Entry& entry) {
  mix_number(type_number(entry.type()));
  add_content(entry);
  if (entry.has_expiry()) add_unordered("!!expire!!");
}

std::string Digest::text() const {
  std::string text;
  for (const unsigned char byte : bytes_) text += fmt::format("{:02x}", byte);
  return text;
}

}  // namespace banyan::node
