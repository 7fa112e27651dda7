//! Labels of the Grading page.

labels! {
    Grading "Grading" "作业评分"
    GradingHelp
        "Grade the hand-ins that you've downloaded from Moodle, Canvas or Blackboard. If you grade the same files \
         again, nothing is judged twice."
        "为从 Moodle、Canvas 或 Blackboard 下载的作业评分。\
         再次发送相同的文件不会重复评测。"
    GradingNeedsProblem "Upload your exercise as a problem first." "请先将练习作为题目上传。"
    GradingCourseHint "Any name, such as cs1" "自选名称，例如 cs1"
    HandIns "Hand-ins" "学生作业"
    HandInsHelp
        "Choose or drop the zip that contains all your students' work, just as you downloaded it. You can also zip \
         one file or folder per student, named after their ID."
        "选择或拖入平台提供的包含全部作业的压缩包。也可以自行打包，每名学生一个文件或文件夹，以其 ID 命名。"
    Gradebook "Gradebook" "成绩册"
    GradebookHelp
        "Optional: the grading worksheet from Moodle or the gradebook export from Canvas."
        "可选：Moodle 的评分工作表，或 Canvas 导出的成绩册。"
    ScaleGrades "Scale to the assignment's maximum" "按作业满分换算"
    EnterPointsUnchanged "Enter the points unchanged" "按原分数填写"
    ScaleQuestion "Scale the grades?" "要换算成绩吗？"
    Scaling "Scaling" "成绩换算"
    OuterFolderQuestion "Who are the students?" "学生是哪些人？"
    OuterFolder "The zip's outer folder" "压缩包的外层文件夹"
    FolderIsClass "It's the class" "它是全班"
    FolderIsStudent "It's one student" "它是一名学生"
    AskIfNeeded "Ask me if necessary" "需要时询问我"
    SameStudentsQuestion "Are these the same students as before?" "他们与之前评分的是同一批学生吗？"
    SameStudentsHelp
        "You've already graded students with these names, but Moodle gave them other participant numbers. This could \
         be a resit, or other people with the same names. Nothing has been replaced yet."
        "您已为同名学生评过分，但 Moodle 中的参与者编号不同。这可能是补考，也可能是同名的其他人。目前尚未替换任何作业。"
    AreSameStudents "Same students: replace their hand-ins" "是同一人：替换其作业"
    AreNamesakes "Other students: add them" "是其他人：另行添加"
    ReplaceHandInsQuestion "Which hand-ins should count?" "应以哪份作业为准？"
    ReplaceHandInsHelp
        "This download contains hand-ins that you've since replaced with later ones. These students' results and \
         gradebook cells haven't been changed."
        "此下载包中的这些作业已被后来的作业替换。这些学生的成绩和成绩册单元格均未更改。"
    UseDownloadsHandIns "Use the ones in this download" "使用此下载包中的作业"
    KeepLaterHandIns "Keep the later ones" "保留后来的作业"
    UnreadFilesQuestion "Could an unread file be the real hand-in?" "未读取的文件会是真正的作业吗？"
    UnreadFilesHelp
        "These grades are withheld because of a file that we can't read, such as a notebook. Each student's remark \
         names the file. If it's the real hand-in, export its code and grade again."
        "作业中有无法读取的文件（例如 notebook），因此暂未给出这些成绩。文件名见各学生的备注。\
         如果它才是真正的作业，请导出其中的代码后重新评分。"
    IgnoreUnreadFiles "It isn't: release the grades" "不是：给出成绩"
    ResubmittedQuestion "Have these students resubmitted?" "这些学生重新提交了吗？"
    ResubmittedHelp
        "Their submission time in the worksheet has changed since you graded them, so their cells haven't been \
         changed. If they've resubmitted, grade a fresh download."
        "评分之后，工作表中他们的提交时间发生了变化，因此其单元格未更改。如果他们重新提交过，请重新下载作业并评分。"
    NotResubmitted "They haven't: fill in their grades" "没有：填入成绩"
    UpdateGradesQuestion "Update these earlier grades?" "要更新这些较早的成绩吗？"
    UpdateGradesHelp
        "Each of these cells contains a grade from an earlier grading, but not the latest one. Either you haven't \
         imported the latest grades, or you've restored these on purpose. The cells haven't been changed."
        "这些单元格中是较早一次评分给出的成绩，而不是最近一次的。可能是您尚未导入最新成绩，也可能是您有意恢复的。单元格均未更改。"
    UpdateEarlierGrades "Update these grades" "更新这些成绩"
    KeepEarlierGrades "Keep them as my own grades" "保留为我录入的成绩"
    KeepGrades "Keep grades that were entered by hand" "保留手动录入的成绩"
    FilePattern "File pattern" "文件匹配模式"
    FilePatternHelp
        "A regular expression that selects each student's main file. For example, for Moodle:"
        "用于指定每位学生主文件的正则表达式。以 Moodle 为例："
    GradeColumn "Gradebook column" "成绩所在列"
    GradeColumnHelp
        "For Canvas, enter the assignment's title if it differs from the problem's ID."
        "可选：Canvas 中的作业标题；与题目 ID 相同时可留空。"
    GradingMoreOptions "Advanced options: file pattern, language and more" "高级选项：文件匹配模式、语言等"
    Platform "Platform" "平台"
    RecognisePlatform "Detect automatically" "自动识别"
    GradingLanguageHelp "By default, it's detected from the file extension." "默认由文件扩展名决定。"
    GradingLanguageOptions "Language options" "语言选项"
    GradeHandIns "Grade the hand-ins" "为作业评分"
    SimilarCourse "Create a second course with this name?" "要再创建一门同名课程吗？"
    SimilarCourseHelp
        "There's already a course named {}, which differs only in letter case. The two wouldn't share any results."
        "已有名为 {} 的课程，两者仅大小写不同，成绩不会合并。"
    CreateCourse "Create the course" "创建课程"
    GradingSends "Sending and reading the files…" "正在发送并读取文件…"
    GradingJudges "Hand-ins judged: {}. Keep this page open." "已评测的作业：{}。请保持本页面打开。"
    GradingWaits
        "Judging is taking longer than usual. The Overview page shows whether something is holding it up."
        "评测结果迟迟未出。总览页面会显示评测是否受阻。"
    GradingVerifies "Waiting up to a minute for the problem's verification." "正在等待题目验证，最多一分钟。"
    GradingIsQueued
        "Other gradings are running. Yours will start as soon as one of them finishes, so keep this page open."
        "其他评分正在进行。其中一个结束后即开始您的评分；请保持本页面打开。"
    GradingResumes "The grading was interrupted. Continuing…" "评分被中断，正在继续…"
    GradingIsUnfinished
        "The grading didn't finish. Click the button again to continue."
        "评分尚未完成。再次点击按钮即可继续。"
    GradingWasCutOff
        "The connection keeps dropping. Either a proxy's timeout is too short or the service is down. Contact the \
         person who runs the service."
        "连接多次提前中断。可能是代理的超时时间过短，或服务已停止。请告知运维人员。"
    GradingIsTooLarge
        "A proxy rejected the files because of their size. Ask the person who runs the service to raise its limit."
        "代理拒绝了这么大的文件。请运维人员提高其上限。"
    GradingFileChanged "The file {} has changed or moved. Choose it again." "文件 {} 已更改或移动，请重新选择。"
    HandInCount "1 hand-in|{} hand-ins" "作业：{} 份"
    HandInsToCheck "1 needs your attention|{} need your attention" "需要您处理：{} 项"
    StoredGradings "Saved gradings" "已保存的评分"
    CourseOrContest "Course or contest" "课程或比赛"
    LastGraded "Last graded" "最近评分时间"
    GradingReport "Report" "报告"
    OpenGrading "Open" "打开"
    StudentsFeedback "Feedback" "反馈"
    FillGradebook "Fill in the gradebook" "填写成绩册"
    FillGradebookHelp
        "Choose a fresh gradebook in the form above first. You don't need the hand-ins."
        "请先在上方的表单中选择新下载的成绩册，无需再提供学生作业。"
    FillingNeedsGradebook "Choose a file for “Gradebook” first." "请先为“成绩册”选择文件。"
    CheckTheProblem "The problem may contain a mistake" "题目可能有误"
    ConfirmProblem "The problem is right: release the grades" "题目无误，给出成绩"
    UncheckedOutputs
        "The expected outputs haven't been checked, because the problem doesn't have a model solution that can be \
         run. You can add one in this folder:"
        "题目没有可运行的标准解答，因此期望输出未经检查。请在此文件夹中添加一份："
    UncheckedDrivers
        "No model solution has checked the driver for these languages: {}."
        "以下语言的驱动程序未经标准解答检查：{}。"
    ExpectedOutput "Expected output" "期望输出"
    OutputOfModel "Model solution's output" "标准解答的输出"
    MostCommonOutput "Most common output" "最常见的输出"
    PrintedByStudents "{} students" "{} 名学生"
    HowToCorrect
        "If you find a mistake, fix it in the problem's files, zip them again and upload the zip here."
        "如发现错误，请修改题目文件，重新压缩后在此上传。"
    CorrectedProblem "Corrected problem (zip)" "修正后的题目压缩包"
    UploadCorrection "Upload the correction" "上传修正后的题目"
    CorrectionEffect
        "This becomes the problem's current version. Next, you'll rejudge the class to get the new grades."
        "它将成为题目的当前版本。接下来请重判全班作业，以得到新的成绩。"
    GradesAreOutdated
        "Some hand-ins were judged with an older version of the problem, so they can't go into a gradebook. \
         Rejudging replaces this problem's verdicts in this course, except for any that you chose to keep in a comparison."
        "部分评测结果来自题目的旧版本，不能填入成绩册。\
         重判会替换本课程中这道题的评测结果，但您在对比中保留的结果除外。"
    RejudgeAndGrade "Rejudge and grade again" "重判并重新评分"
    OpenRejudge "Compare first, in a new tab" "先在新标签页中对比"
    GradesOfClass "Class results" "全班成绩"
    GradeMaximum "Maximum" "满分"
    GradeMean "Mean" "平均分"
    GradesSolved "Fully solved" "完全通过"
    Students "Students" "学生人数"
    FailedHandIns "Failed by" "未通过的学生"
    CaseNumbersHelp
        "In the students' feedback, secret cases are identified only by number."
        "学生的反馈中，保密测试点只显示编号。"
    DownloadGrades "Download the grades" "下载成绩"
    DownloadFeedback "Download the feedback" "下载反馈"
    GradesAreInColumn "The grades are in the “{}” column." "成绩位于“{}”列。"
    GradesToMoodle
        "In Moodle, choose “Upload grading worksheet”. If you've uploaded grades before, check “Allow updating \
         records that have been modified more recently”. This overwrites any grades entered since your \
         download. To keep those, grade again with a fresh worksheet."
        "在 Moodle 中选择上传评分工作表（“Upload grading worksheet”）。\
         如果以前上传过，请勾选允许更新较新的记录（“Allow updating records that have been modified more recently”）。\
         这会覆盖下载之后录入的成绩；如有此类改动，请用新下载的工作表重新评分。"
    GradesToCanvas "In Canvas's gradebook, choose “Import”." "在 Canvas 的成绩册中选择“导入”。"
    GradesByHand
        "You didn't add a gradebook, so this file contains the table below. Enter the grades in your platform by \
         hand."
        "未提供成绩册时，此文件就是下方的表格。请在平台中手动录入成绩。"
    FeedbackToMoodle
        "After uploading the grades, choose “Upload multiple feedback files in a zip” in Moodle."
        "上传成绩之后，在 Moodle 中选择以压缩包上传多个反馈文件（“Upload multiple feedback files in a zip”）。"
    FeedbackToCanvas
        "In Canvas, open the menu of the assignment's column and choose “Re-Upload Submissions”. Each student gets a \
         comment with their feedback attached, as a text file named after the file they handed in."
        "在 Canvas 中该作业所在列的菜单里选择重新上传提交（“Re-Upload Submissions”）。\
         每位学生会收到一条附有反馈的评论：反馈是文本，但沿用其所交文件的名称。"
    FeedbackToBlackboard
        "Unzip it and attach each student's file to the feedback for their attempt in Blackboard."
        "解压后，在 Blackboard 中将每位学生的文件附加到其作业的反馈。"
    Student "Student" "学生"
    Grade "Grade" "成绩"
    ReplacedGrade "Previous grade" "原成绩"
    StatusOnPlatform "Status" "状态"
    GradeCanBeChanged "Can be changed" "可否更改"
    Remark "Remark" "备注"
    GradeSolved "Solved" "通过"
    GradeUnsolved "Not solved" "未通过"
    GradeKept "Kept" "已保留"
    GradeEnteredByHand "{} (entered by hand)" "{}（手动录入）"
    RemoveStudent "Remove student" "移除学生"
    RemoveStudentQuestion "Remove {} from this grading?" "要从此评分中移除 {} 吗？"
    RemoveStudentEffect
        "This deletes the student's row from the grading and excludes the submissions that were made for it, so they \
         no longer count in the results. They stay excluded if you grade the same files again, until you include them."
        "这会从评分中删除该学生，并排除评分时为其创建的提交，使其不再计入成绩。即使用相同的文件重新评分，这些提交仍被排除，直到您将其重新计入。"
    StudentRemoved "{} was removed." "已移除 {}。"
    HandInsPending
        "1 hand-in is waiting for its verdict. This report will update by itself.|{} hand-ins are waiting for their \
         verdicts. This report will update by itself."
        "有 {} 份作业正在等待评测结果。本报告会自动更新。"
    PendingIsUnknown "The service isn't responding. Still waiting for the verdicts…" "服务暂无响应，仍在等待评测结果…"
    NoGrade "No grade" "无成绩"
    GradeNeedsCheck "Check" "待检查"
    SameForAllHandIns "{} (same for everyone):" "{}（所有人相同）："
    GradingNotes "Skipped files and things to check" "跳过的文件和疑点"
    WithoutHandIn "Students without a hand-in" "未交作业的学生"
    OtherSubmissions "Submissions that aren't in this download" "在本次下载中没有对应文件的提交"
    OtherSubmissionsHelp
        "These come from earlier gradings or were submitted in another way. They count on the Results page, but not \
         toward the grades above. If one shouldn't count, open it and exclude it."
        "它们来自以前的评分或其他来源，会计入成绩页面，但不影响上面的成绩。\
         如某个提交不应计入，请在其页面将其排除。"
}
