#include "base/result.h"

#include <gtest/gtest.h>

namespace banyan {
namespace {

TEST(ErrorDetails, a_kind_and_a_subject_survive_new_wording) {
  const Error first = fail(Errc::corrupt, "bad", {ErrorKind::wrong_checksum, "a.rdb"}).error();
  const Error last = Error(first).in("load").reworded("worse");
  EXPECT_EQ(last.text(), "worse");
  EXPECT_EQ(last.code(), Errc::corrupt);
  EXPECT_EQ(last.kind(), ErrorKind::wrong_checksum);
  EXPECT_EQ(last.subject(), "a.rdb");
}

TEST(ErrorDetails, an_ordinary_error_has_neither) {
  EXPECT_EQ(Error(Errc::syntax).kind(), ErrorKind::unspecified);
  EXPECT_EQ(Error(Errc::syntax).in("RDB CRC error").kind(), ErrorKind::unspecified);
  EXPECT_EQ(Error(Errc::syntax).subject(), "");
}

}  // namespace
}  // namespace banyan
