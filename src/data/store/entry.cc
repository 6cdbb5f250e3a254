#include "data/store/entry.h"

#include <algorithm>
#include <cstdlib>
#include <new>
#include <utility>

#include "base/check.h"
#include "base/number.h"
#include "base/panic.h"
#include "data/encodings/allocation_class.h"
#include "data/store/cold_segment.h"
#include "data/values/collection.h"

namespace banyan::store {

using values::Body;
using values::Encoding;

namespace {

void* allocate_bytes(std::size_t size) {
  void* memory = std::malloc(size);
  require_memory(memory, size);
  return memory;
}

// A bucket keeps bits of its own where an entry's address is 0. An allocator may align what is
// smaller than 16 bytes less strictly (jemalloc does).
constexpr std::size_t kEntryBytesMin = 16;

Entry* resize_entry(Entry* entry, std::size_t size) {
  void* memory = std::realloc(static_cast<void*>(entry), std::max(size, kEntryBytesMin));
  require_memory(memory, size);
  return static_cast<Entry*>(memory);
}

// memcpy() may not be given a null pointer, and an empty view may hold one.
void copy_bytes(char* to, Bytes from) {
  if (!from.empty()) std::memcpy(to, from.data(), from.size());
}

// For a string of `size` bytes, and for others up to what the allocator sets aside for it.
std::size_t blob_capacity(std::size_t size) {
  return encodings::allocation_class(sizeof(Blob) + size) - sizeof(Blob);
}

unsigned integer_bytes(std::int64_t value) {
  if (std::in_range<std::int8_t>(value)) return 1;
  if (std::in_range<std::int16_t>(value)) return 2;
  return std::in_range<std::int32_t>(value) ? 4 : 8;
}

Encoding encoding_for(const StringValue& value) {
  if (value.integer) return Encoding::integer;
  if (value.text.size() <= kEmbstrBytesMax) return Encoding::embstr;
  return value.text.size() <= kInlineBytesMax ? Encoding::raw_inline : Encoding::raw;
}

std::size_t payload_bytes_for(const StringValue& value, Encoding encoding) {
  if (encoding == Encoding::integer) return integer_bytes(*value.integer);
  return encoding == Encoding::raw ? sizeof(Blob*) : value.text.size();
}

}  // namespace

StringValue StringValue::of(Bytes text) {
  if (text.size() > 20) return {text, std::nullopt};
  return {text, parse_int(text)};
}

Entry* Entry::allocate(Bytes key, std::size_t payload_bytes, UnixMs expiry) {
  const bool is_long = key.size() > 255;
  const std::size_t expiry_bytes = expiry == kNoExpiry ? 0 : sizeof(UnixMs);
  const std::size_t size =
      sizeof(Entry) + expiry_bytes + (is_long ? 4 : 0) + key.size() + payload_bytes;
  auto* entry = new (allocate_bytes(std::max(size, kEntryBytesMin))) Entry();
  if (expiry_bytes != 0) entry->flags_ |= kHasExpiry;
  if (is_long) entry->flags_ |= kLongKey;
  if (expiry_bytes != 0) store_to(entry + 1, expiry);
  char* p = const_cast<char*>(entry->after_header());
  if (is_long) {
    store_to(p, static_cast<std::uint32_t>(key.size()));
    p += 4;
  } else {
    entry->key_length_ = static_cast<std::uint8_t>(key.size());
  }
  copy_bytes(p, key);
  return entry;
}

void Entry::write_value(const StringValue& value, Encoding encoding) {
  set_kind(encoding);
  char* to = payload();
  if (encoding == Encoding::integer) {
    inline_size_ = integer_bytes(*value.integer) & kInlineSizeMask;
    write_integer(*value.integer);
  } else if (encoding == Encoding::raw) {
    store_to(to, (value.blob != nullptr ? std::move(*value.blob)
                                        : make_blob(value.text, value.text.size()))
                     .release());
  } else {
    inline_size_ = value.text.size() & kInlineSizeMask;
    copy_bytes(to, value.text);
  }
}

void Entry::write_integer(std::int64_t value) {
  char* to = payload();
  switch (inline_size_) {  // of known sizes, copies are single instructions
    case 1:
      return store_to(to, static_cast<std::int8_t>(value));
    case 2:
      return store_to(to, static_cast<std::int16_t>(value));
    case 4:
      return store_to(to, static_cast<std::int32_t>(value));
    default:
      return store_to(to, value);
  }
}

bool Entry::set_integer(std::int64_t value) {
  if (integer_bytes(value) > inline_size_) return false;
  write_integer(value);
  return true;
}

Entry* Entry::make(Bytes key, const StringValue& value, UnixMs expiry) {
  const Encoding encoding = encoding_for(value);
  Entry* entry = allocate(key, payload_bytes_for(value, encoding), expiry);
  entry->write_value(value, encoding);
  return entry;
}

Entry* Entry::make_collection(Bytes key, values::Type type, UnixMs expiry) {
  Entry* entry = allocate(key, sizeof(Body), expiry);
  entry->kind_ = static_cast<std::uint8_t>(static_cast<unsigned>(type) << 4);
  create_body(type, *new (entry->payload()) Body());
  return entry;
}

Entry* Entry::make_stub(Bytes key, const ColdValue& value, UnixMs expiry) {
  Entry* entry = allocate(key, sizeof(ColdPlace), expiry);
  entry->kind_ = static_cast<std::uint8_t>(static_cast<unsigned>(value.type) << 4 | kCold);
  entry->inline_size_ = std::to_underlying(value.encoding);
  store_to(entry->payload(), value.place);
  value.place.segment->add_stub(value.place.size);
  return entry;
}

Entry* Entry::make_copy(const Entry& other, Bytes new_key, UnixMs expiry) {
  CHECK(!other.is_cold());
  if (!other.is_string()) {
    Entry* entry = allocate(new_key, sizeof(Body), expiry);
    entry->kind_ = other.kind_;
    entry->access_ = other.access_;
    copy_body(other.type(), other.body(), *new (entry->payload()) Body());
    return entry;
  }
  IntegerText room;
  const Bytes text = other.text(room);
  StringValue value{text, std::nullopt};
  if (other.is_integer()) value.integer = other.integer();
  Entry* entry = make(new_key, value, expiry);
  if (!other.is_integer() && other.encoding() != Encoding::embstr &&
      entry->encoding() == Encoding::embstr)
    entry->set_kind(Encoding::raw_inline);
  entry->set_access(other.access());
  return entry;
}

Entry* Entry::make_reader(Entry& entry, std::shared_ptr<encodings::Loan>& loan) {
  if (entry.encoding() == Encoding::raw) {
    Blob* const blob = load<Blob*>(entry.payload());
    Entry* reader = allocate(entry.key(), sizeof blob, entry.expiry());
    reader->set_kind(Encoding::raw);
    reader->access_ = entry.access();
    store_to(reader->payload(), blob);
    if (blob->readers() != nullptr)
      loan = static_cast<encodings::Loan*>(blob->readers())->shared_from_this();
    encodings::Loan::begin(loan);
    blob->set_readers(loan.get());
    return reader;
  }
  if (entry.is_string()) return make_copy(entry, entry.key(), entry.expiry());
  Entry* reader = allocate(entry.key(), sizeof(Body), entry.expiry());
  reader->kind_ = entry.kind_;
  reader->access_ = entry.access();
  loan = share_body(entry.type(), entry.body(), *new (reader->payload()) Body());
  return reader;
}

void Entry::end_reading(bool is_last) {
  if (encoding() != Encoding::raw) return;
  if (is_last) load<Blob*>(payload())->set_readers(nullptr);
  set_kind(Encoding::integer);  // the blob is its owner's or the loan's, and must not be freed here
}

Entry* Entry::renamed(Entry* entry, Bytes new_key) {
  const std::size_t bytes = entry->payload_bytes();
  Entry* fresh = allocate(new_key, bytes, entry->expiry());
  std::memcpy(fresh->payload(), entry->payload(), bytes);
  fresh->kind_ = entry->kind_;
  fresh->inline_size_ = entry->inline_size_;
  fresh->access_ = entry->access_;
  std::free(entry);
  return fresh;
}

void Entry::release_value() {
  if (kind_ < static_cast<std::uint8_t>(Encoding::raw)) [[likely]]
    return;
  if (kind_ == static_cast<std::uint8_t>(Encoding::raw)) {
    Blob::Free()(load<Blob*>(payload()));
  } else if (is_cold()) {
    const auto place = load<ColdPlace>(payload());
    place.segment->remove_stub(place.size);
  } else {
    destroy_body(type(), body());
  }
}

void Entry::destroy(Entry* entry) {
  entry->release_value();
  std::free(entry);
}

std::size_t Entry::payload_bytes() const {
  if (kind_ < static_cast<std::uint8_t>(Encoding::raw)) [[likely]]
    return inline_size_;
  if (is_cold()) return sizeof(ColdPlace);
  return is_string() ? sizeof(Blob*) : sizeof(Body);
}

Entry* Entry::with_expiry(Entry* entry, UnixMs expiry) {
  const bool wanted = expiry != kNoExpiry;
  if (wanted != entry->has_expiry()) {
    // The allocator often has room in the same size class: then only bytes move.
    const Bytes key = entry->key();
    const auto tail_bytes =
        static_cast<std::size_t>(key.data() + key.size() - entry->after_header()) +
        entry->payload_bytes();
    const std::size_t size = sizeof(Entry) + tail_bytes + (wanted ? sizeof(UnixMs) : 0);
    if (wanted) {
      entry = resize_entry(entry, size);
      char* body = reinterpret_cast<char*>(entry + 1);
      std::memmove(body + sizeof(UnixMs), body, tail_bytes);
      entry->flags_ |= kHasExpiry;
    } else {
      char* body = reinterpret_cast<char*>(entry + 1);
      std::memmove(body, body + sizeof(UnixMs), tail_bytes);
      entry->flags_ &= kLongKey;
      entry = resize_entry(entry, size);
    }
  }
  if (wanted) store_to(entry + 1, expiry);
  return entry;
}

Bytes Entry::text(IntegerText& room) const {
  const char* p = payload();
  DCHECK(is_string() && !is_cold());
  if (is_integer()) return {room, write_int(room, integer())};
  if (text_encoding() == Encoding::raw) {
    const Blob* blob = load<Blob*>(p);
    return {blob->data(), blob->size};
  }
  return {p, inline_size_};
}

std::size_t Entry::text_size() const {
  IntegerText room;
  return text(room).size();
}

Entry* Entry::with_value(Entry* entry, const StringValue& value) {
  const Encoding encoding = encoding_for(value);
  const std::size_t bytes = payload_bytes_for(value, encoding);
  entry->release_value();
  if (bytes != entry->payload_bytes()) {
    const auto size = static_cast<std::size_t>(entry->payload() - reinterpret_cast<char*>(entry));
    entry = resize_entry(entry, size + bytes);
  }
  entry->write_value(value, encoding);
  return entry;
}

Entry* Entry::resized(Entry* entry, std::size_t size) {
  const std::size_t capacity = blob_capacity(size);
  if (entry->encoding() == Encoding::raw) {
    Blob* blob = load<Blob*>(entry->payload());
    if (size > blob->capacity || blob->is_shared()) {
      BlobPtr owned(blob);
      set_capacity(owned, capacity);
      blob = owned.release();
      store_to(entry->payload(), blob);
    }
    CHECK(blob->size <= blob->capacity && size <= blob->capacity);
    if (size > blob->size) std::memset(blob->data() + blob->size, 0, size - blob->size);
    blob->size = size;
    return entry;
  }
  IntegerText room;
  const Bytes old = entry->text(room).substr(0, size);
  Blob* blob = make_blob(old, capacity).release();
  std::memset(blob->data() + old.size(), 0, size - old.size());
  blob->size = size;
  if (entry->payload_bytes() != sizeof(Blob*)) {
    const auto before = static_cast<std::size_t>(entry->payload() - reinterpret_cast<char*>(entry));
    entry = resize_entry(entry, before + sizeof(Blob*));
  }
  entry->set_kind(Encoding::raw);
  store_to(entry->payload(), blob);
  return entry;
}

std::size_t Entry::memory_bytes(std::size_t samples) const {
  const char* begin = reinterpret_cast<const char*>(this);
  std::size_t bytes = static_cast<std::size_t>(payload() - begin) + payload_bytes();
  bytes = (bytes + 15) / 16 * 16;
  if (is_cold()) return bytes;
  if (!is_string()) return bytes + values::memory_bytes(type(), body(), samples);
  if (encoding() == Encoding::raw) bytes += sizeof(Blob) + load<Blob*>(payload())->capacity;
  return bytes;
}

std::size_t Entry::free_effort() const {
  // Returning so many bytes to the kernel counts as much as freeing one part.
  constexpr std::size_t kPartBytes = std::size_t{128} << 10U;
  if (is_cold()) return 1;
  if (!is_string()) return values::free_effort(type(), body());
  if (encoding() != Encoding::raw) return 1;
  const Blob* const blob = load<Blob*>(payload());
  return blob->readers() != nullptr ? 1 : 1 + blob->capacity / kPartBytes;
}

std::uint64_t Entry::defragment(BlockMover& mover, std::uint64_t cursor) {
  if (is_cold()) return 0;
  if (!is_string()) return values::defragment(type(), body(), mover, cursor);
  if (encoding() != Encoding::raw) return 0;
  Blob* blob = load<Blob*>(payload());
  CHECK(blob->readers() == nullptr);
  if (!blob->is_shared() && mover.offer(blob)) store_to(payload(), blob);
  return 0;
}

}  // namespace banyan::store
