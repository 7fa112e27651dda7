//! Labels of a rejudge batch's page, and of the fields of a patch.

labels! {
    BlockedByLanguage "Waiting, because no sandbox can judge {}: {}" "因没有沙箱能评测 {} 而等待：{} 个"
    BlockedByTestData "Waiting, because the judger can't fetch their test data: {}" "因评测机无法获取测试数据而等待：{} 个"
    BlockedHelp "They count toward the limit of {} concurrent rejudges, and they'll continue once the cause is fixed. The overview shows the error." "它们计入同时进行的重判上限（{} 个），修复后会继续。错误信息见总览。"
    // The patch.
    PatchHelp "Fields that you leave empty stay the same. To change an uploaded problem, upload a new version instead." "留空的字段保持不变。已上传的题目不在这里修改，请上传新版本。"
    JuryProgramHelp "If you enter new source code, empty fields use the values shown in gray. You can also change just a limit." "填写新的源代码时，留空的字段取灰色显示的值。也可以只修改限制。"
    TestData "Test data" "测试数据"
    TestDataUrl "URL of the test data zip" "测试数据 zip 的地址"
    TestDataHash "SHA-256 of the zip" "该 zip 的 SHA-256"
    ListOfCases "List of cases" "测试点列表"
    TestFiles "Individual files" "单独的文件"
    AsJson "{}, as JSON:" "{}（JSON）："
    WhatBatchChanges "What this batch changes" "此批次的改动"
    SubmittedProgram "Submitted program" "提交的程序"
    MessageLimit "Message length (bytes)" "信息长度（字节）"
    IsReplaced "replaced" "已替换"

    // Counts and rows.
    MatrixCorner "Before ↓ After →" "之前 ↓ 之后 →"
    HadNoVerdict "No verdict" "尚无结果"
    NeverStarted "Never started" "未开始"
    UnfinishedCount "{} unfinished" "{} 个未完成"
    NoMatchingItem "No submissions in this batch match." "此批次中没有匹配的提交。"

    // Deciding.
    ApplyFinished "Apply what is finished" "应用已完成的部分"
    LoseAndGain "Lose Accepted: {}. Gain Accepted: {}." "不再通过：{} 个。变为通过：{} 个。"
    UnfinishedAreLeftOut "Unfinished submissions, which are left out and keep their verdict: {}." "有 {} 个提交尚未完成，将被排除并保持原结果。"
    CancelItem "Cancel the comparison of submission {}" "撤回提交 {} 的比较"
    CancelItemAsks "It keeps its verdict, and the batch continues without it." "该提交保持原结果，批次不再等待它。"
    LeftOutAreNotCounted "Submissions that were left out, and aren't counted here: {}"
        "被排除、未计入此处的提交：{} 个"
    ComparisonIsStale "Problem {} has changed. This comparison used version {}, but the current version is {}."
        "题目 {} 已修改。此比较使用的是版本 {}，而当前版本为 {}。"
    ComparisonIsStaleAdvice "Its verdicts may be wrong now, so it can't be applied. Compare again, and discard this one."
        "其结果可能已不正确，因此不能应用。请重新比较，并放弃此比较。"
    CompareAgain "Compare again" "重新比较"
    BatchLaneIsPaused "Lane {} is paused, so these rejudges wait until an operator resumes it."
        "通道 {} 已暂停，操作员恢复后这些重判才会继续。"
}
